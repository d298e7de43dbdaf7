package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.ports.BindAddresses.Opening;
import dev.mure.v1.ClosedPort;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on exactly the desired published ports. A port that another process on the host uses is retried as long as it
 * is desired, without delaying the other ports.
 */
public final class PortListeners implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PortListeners.class);

    /** Polling is needed because another process may release a port, or an interface may get an address. */
    private static final Duration LOOK = Duration.ofSeconds(1);

    private static final Duration LOOK_LIMIT = Duration.ofSeconds(2);

    /** Finding the owner of a port scans all processes, so the result is reused for this many attempts. */
    private static final int TRIES_FOR_ONE_HOLDER = 10;

    private final Supplier<Set<PublishedPort>> wanted;
    private final Function<Opening, ChannelFuture> listen;
    private final Semaphore changes = new Semaphore(0);
    private final BlockingQueue<CountDownLatch> waiting = new LinkedBlockingQueue<>();
    private final Thread thread = Thread.ofVirtual().name("published-ports").unstarted(this::run);
    // Accessed only by the reconcile thread.
    private final Map<Opening, Channel> open = new HashMap<>();
    private final Map<Opening, Failure> failed = new HashMap<>();

    private volatile List<ClosedPort> closed = List.of();
    private volatile List<String> missingAddresses = List.of();

    /** The reason why a port is not open, and the number of attempts. */
    private record Failure(int tries, BindAddresses.Failed cause) {}

    /**
     * @param listen binds a port at one address and proxies its traffic
     */
    public PortListeners(Supplier<Set<PublishedPort>> wanted, Function<Opening, ChannelFuture> listen) {
        this.wanted = wanted;
        this.listen = listen;
    }

    public void start() {
        thread.start();
    }

    /** Signals that the desired ports may have changed. Does not block. */
    public void changed() {
        changes.release();
    }

    /** Like {@link #requestReconcile}, but waits until the reconciliation has run. */
    public void lookNow() throws InterruptedException {
        CountDownLatch looked = new CountDownLatch(1);
        waiting.add(looked);
        changed();
        boolean _ = looked.await(LOOK_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void run() {
        try {
            while (true) {
                List<CountDownLatch> awaiting = new ArrayList<>();
                waiting.drainTo(awaiting);
                look();
                awaiting.forEach(CountDownLatch::countDown);
                boolean _ = changes.tryAcquire(LOOK.toMillis(), TimeUnit.MILLISECONDS);
                changes.drainPermits();
            }
        } catch (InterruptedException e) {
            open.values().forEach(listener -> listener.close().awaitUninterruptibly());
        }
    }

    private void look() throws InterruptedException {
        Set<PublishedPort> ports = wanted.get();
        Set<Opening> now = BindAddresses.wanted(ports, LocalAddresses::of);
        failed.keySet().retainAll(now);
        for (Map.Entry<Opening, Channel> known : open.entrySet()) {
            if (!now.contains(known.getKey())) {
                letGo(known.getValue()); // Free the port for another address or for the engine.
            }
        }
        open.keySet().retainAll(now);
        for (Opening opening : now) {
            if (!open.containsKey(opening)) {
                open(opening);
            }
        }
        closed = BindAddresses.closed(open.keySet(),
                failed.values().stream().filter(failure -> failure.tries > 1).map(Failure::cause).toList());
        missingAddresses = BindAddresses.missingAddresses(ports, now);
    }

    /**
     * Returns the ports that failed to open in at least two consecutive attempts. One failure is ignored, because this
     * agent may be taking over from its predecessor.
     */
    public List<ClosedPort> closed() {
        return closed;
    }

    /** Returns the configured bind addresses and interfaces that this host does not have. */
    public List<String> missingAddresses() {
        return missingAddresses;
    }

    /**
     * Closes a listener and waits until its port is free. Java releases the socket only at the event loop's next
     * select, which happens before the loop runs a task that was not yet due at the previous select.
     */
    private static void letGo(Channel listener) throws InterruptedException {
        var _ = listener.close().await();
        var _ = listener.eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).await();
    }

    private void open(Opening opening) throws InterruptedException {
        ChannelFuture bound = listen.apply(opening).await();
        if (bound.isSuccess()) {
            open.put(opening, bound.channel());
            if (failed.remove(opening) != null) {
                log.info("Port {} is free now and answers here too", opening);
            }
        } else {
            Failure before = failed.get(opening);
            Failure now = before != null && before.tries % TRIES_FOR_ONE_HOLDER != 0
                    ? new Failure(before.tries + 1, before.cause)
                    : new Failure(before == null ? 1 : before.tries + 1, cause(opening, bound.cause()));
            failed.put(opening, now);
            if (before == null) {
                log.warn("Port {} does not answer on this node, trying on: {}", opening, now.cause.reason());
            }
        }
    }

    private static BindAddresses.Failed cause(Opening opening, Throwable failure) {
        return PortOwnerLookup.of(opening.port().protocol(), opening.port().number(), opening.address())
                .map(holder -> new BindAddresses.Failed(opening, holder + " has it", true))
                .orElseGet(() -> new BindAddresses.Failed(opening, String.valueOf(failure.getMessage()), false));
    }

    /** Closes the ports and waits until they accept no more traffic. */
    public void finish() throws InterruptedException {
        close();
        thread.join(LOOK_LIMIT.toMillis());
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
