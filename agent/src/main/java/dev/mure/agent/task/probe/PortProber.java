package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.PortConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a task listens on the target ports of its domains. Each port is probed on a virtual thread until it
 * accepts one connection, and never again. Calls must not overlap.
 */
public final class PortProber {

    private static final Logger log = LoggerFactory.getLogger(PortProber.class);

    /** Most programs listen within this time, and are never reported as not listening. */
    private static final long GRACE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long MIN_DELAY_NANOS = Duration.ofMillis(25).toNanos();
    private static final long MAX_DELAY_NANOS = Duration.ofSeconds(2).toNanos();
    /** Probes slow down with the task's age, and add at most this fraction to the time it takes to start. */
    private static final int AGE_DIVISOR = 10;
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
    private static final int FORWARDER_TIMEOUT_MILLIS = 100;

    /** The ports that have accepted a connection, and those that keep refusing. Others are not known yet. */
    public record Result(List<Integer> open, List<Integer> closed) {
        public static final Result NONE = new Result(List.of(), List.of());
    }

    private final ContainerRuntime runtime;
    private final Runnable onChange;
    private final List<Thread> threads = new ArrayList<>();
    private final Set<Integer> open = ConcurrentHashMap.newKeySet();
    private final Set<Integer> refusing = ConcurrentHashMap.newKeySet();
    private List<Integer> ports = List.of();

    /**
     * @param onChange called when the result has changed; must not block
     */
    public PortProber(ContainerRuntime runtime, Runnable onChange) {
        this.runtime = runtime;
        this.onChange = onChange;
    }

    /**
     * Sets the ports to probe. Does not block.
     *
     * @param reported the status that the managers have, which may be from an earlier agent
     */
    public void watch(ContainerRef container, List<Integer> targets, ContainerStatus reported) {
        if (targets.equals(ports)) {
            return;
        }
        stop();
        ports = List.copyOf(targets);
        open.addAll(reported.getOpenPortsList());
        refusing.addAll(reported.getClosedPortsList());
        refusing.retainAll(ports);
        for (int port : ports) {
            if (!open.contains(port)) {
                threads.add(Thread.ofVirtual().name("task-" + container.taskId() + "-port-" + port)
                        .start(new RestartingLoop(() -> run(container, port), log::error)));
            }
        }
    }

    /** Stops probing. Does not block. */
    public void stop() {
        threads.forEach(Thread::interrupt);
        threads.clear();
    }

    public Result result() {
        List<Integer> accepting = ports.stream().filter(open::contains).toList();
        return new Result(accepting,
                ports.stream().filter(port -> refusing.contains(port) && !accepting.contains(port)).toList());
    }

    private void run(ContainerRef container, int port) {
        long origin = System.nanoTime();
        Optional<InetSocketAddress> address = Optional.empty();
        try {
            while (true) {
                long age = System.nanoTime() - origin;
                try {
                    if (address.isEmpty()) {
                        address = runtime.endpoint(container, PortConfig.Protocol.TCP, port);
                    }
                    if (address.isPresent() && accepts(address.get(), FORWARDER_TIMEOUT_MILLIS)) {
                        open.add(port);
                        onChange.run();
                        return;
                    }
                    if (age >= GRACE_NANOS && refusing.add(port)) {
                        onChange.run();
                    }
                } catch (ContainerRuntimeException e) {
                    log.debug("Task {}: probe of port {} skipped", container.taskId(), port, e);
                }
                TimeUnit.NANOSECONDS.sleep(Math.clamp(age / AGE_DIVISOR, MIN_DELAY_NANOS, MAX_DELAY_NANOS));
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: port {} no longer probed", container.taskId(), port);
        }
    }

    /**
     * @param forwarderTimeoutMillis how long a connection on loopback must stay open
     */
    static boolean accepts(InetSocketAddress address, int forwarderTimeoutMillis) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(address, CONNECT_TIMEOUT_MILLIS);
            // On loopback, a socket can connect to itself if nothing listens.
            return !address.getAddress().isLoopbackAddress()
                    || (socket.getLocalPort() != address.getPort() && staysOpen(socket, forwarderTimeoutMillis));
        } catch (IOException e) {
            return false;
        }
    }

    /** The port forwarder of a rootless engine accepts every connection, and closes it if the program refuses. */
    private static boolean staysOpen(Socket socket, int timeoutMillis) throws IOException {
        socket.setSoTimeout(timeoutMillis);
        try {
            return socket.getInputStream().read() >= 0;
        } catch (SocketTimeoutException e) {
            return true;
        }
    }
}
