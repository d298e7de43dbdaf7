package dev.mure.agent;

import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.node.RestartingLoop;
import dev.mure.node.SystemdNotify;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds systemd's watchdog for as long as the event loops of DNS, domains and published ports run. Those never wait for
 * a manager, the engine or a disk, and a restart would not help against any of these.
 */
final class ServiceWatchdog implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ServiceWatchdog.class);

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final ListeningSockets sockets;
    private final Runnable feed;
    private final Duration interval;
    /** A platform thread, because calls to hung mounts can occupy the carriers of virtual ones. */
    private final Thread thread =
            Thread.ofPlatform().name("watchdog").daemon().unstarted(new RestartingLoop(this::run, log::error));

    ServiceWatchdog(ListeningSockets sockets, Runnable feed, Duration interval) {
        this.sockets = sockets;
        this.feed = feed;
        this.interval = interval;
    }

    /** Starts feeding, if the service has a watchdog. */
    static ServiceWatchdog forService(ListeningSockets sockets) {
        ServiceWatchdog watchdog = new ServiceWatchdog(sockets, SystemdNotify::notifyAlive, INTERVAL);
        if (System.getenv("WATCHDOG_USEC") != null) {
            watchdog.start();
        }
        return watchdog;
    }

    void start() {
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                for (EventLoopGroup group : sockets.eventLoops()) {
                    for (EventExecutor loop : group) {
                        var _ = loop.submit(() -> {}).await();
                    }
                }
                feed.run();
                Thread.sleep(interval);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped feeding the watchdog");
        }
    }

    /** Stops feeding, so that a process that outlives its service does not hide a hung successor. */
    @Override
    public void close() {
        thread.interrupt();
    }
}
