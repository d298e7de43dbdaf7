package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.agent.traffic.ports.BindAddresses.Binding;
import dev.mure.node.RestartingLoop;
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
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Duration RECONCILE_TIMEOUT = Duration.ofSeconds(2);

    /** Finding the owner of a port scans all processes, so the result is reused for this many attempts. */
    private static final int ATTEMPTS_PER_OWNER_LOOKUP = 10;

    private final Supplier<Set<PublishedPort>> desiredPorts;
    private final ListeningSockets sockets;
    private final Function<Binding, ChannelFuture> createListener;
    private final Semaphore changes = new Semaphore(0);
    private final BlockingQueue<CountDownLatch> waiters = new LinkedBlockingQueue<>();
    private final Thread thread =
            Thread.ofVirtual().name("published-ports").unstarted(new RestartingLoop(this::run, log::error));
    // Accessed only by the reconcile thread.
    private final Map<Binding, Channel> listeners = new HashMap<>();
    private final Map<Binding, Failure> failures = new HashMap<>();

    private volatile List<ClosedPort> closedPorts = List.of();
    private volatile List<String> missingAddresses = List.of();

    /** The reason why a port is not open, and the number of attempts. */
    private record Failure(int attempts, BindAddresses.BindFailure cause) {}

    /**
     * @param createListener creates an unbound channel that proxies a port's traffic
     */
    public PortListeners(Supplier<Set<PublishedPort>> desiredPorts, ListeningSockets sockets,
            Function<Binding, ChannelFuture> createListener) {
        this.desiredPorts = desiredPorts;
        this.sockets = sockets;
        this.createListener = createListener;
    }

    public void start() {
        thread.start();
    }

    /** Signals that the desired ports may have changed. Does not block. */
    public void requestReconcile() {
        changes.release();
    }

    /** Like {@link #requestReconcile}, but waits until the reconciliation has run. Returns false if that takes long. */
    public boolean reconcileNow() throws InterruptedException {
        CountDownLatch reconciled = new CountDownLatch(1);
        waiters.add(reconciled);
        requestReconcile();
        return reconciled.await(RECONCILE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void run() {
        try {
            while (true) {
                List<CountDownLatch> currentWaiters = new ArrayList<>();
                waiters.drainTo(currentWaiters);
                reconcile();
                currentWaiters.forEach(CountDownLatch::countDown);
                boolean _ = changes.tryAcquire(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                changes.drainPermits();
            }
        } catch (InterruptedException e) {
            listeners.values().forEach(listener -> listener.close().awaitUninterruptibly());
        }
    }

    private void reconcile() throws InterruptedException {
        Set<PublishedPort> ports = desiredPorts.get();
        Set<Binding> current = BindAddresses.desiredBindings(ports, LocalAddresses::of);
        failures.keySet().retainAll(current);
        for (Map.Entry<Binding, Channel> entry : listeners.entrySet()) {
            if (!current.contains(entry.getKey())) {
                closeAndAwaitRelease(entry.getValue()); // Free the port for another address or for the engine.
            }
        }
        listeners.keySet().retainAll(current);
        for (Binding binding : current) {
            if (!listeners.containsKey(binding)) {
                bind(binding);
            }
        }
        closedPorts = BindAddresses.closedPorts(listeners.keySet(),
                failures.values().stream().filter(failure -> failure.attempts > 1).map(Failure::cause).toList());
        missingAddresses = BindAddresses.missingAddresses(ports, current);
    }

    /**
     * Returns the ports that failed to open in at least two consecutive attempts. One failure is ignored, because this
     * agent may be taking over from its predecessor.
     */
    public List<ClosedPort> closedPorts() {
        return closedPorts;
    }

    /** Returns the configured bind addresses and interfaces that this host does not have. */
    public List<String> missingAddresses() {
        return missingAddresses;
    }

    /**
     * Closes a listener and waits until its port is free. Java releases the socket only at the event loop's next
     * select, which happens before the loop runs a task that was not yet due at the previous select.
     */
    private static void closeAndAwaitRelease(Channel listener) throws InterruptedException {
        var _ = listener.close().await();
        var _ = listener.eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).await();
    }

    private void bind(Binding binding) throws InterruptedException {
        ChannelFuture bound = sockets.bind(createListener.apply(binding), binding.socketAddress());
        if (bound.isSuccess()) {
            listeners.put(binding, bound.channel());
            if (failures.remove(binding) != null) {
                log.info("Port {} is free now; listening on this node", binding);
            }
        } else {
            Failure previous = failures.get(binding);
            Failure current = previous != null && previous.attempts % ATTEMPTS_PER_OWNER_LOOKUP != 0
                    ? new Failure(previous.attempts + 1, previous.cause)
                    : new Failure(previous == null ? 1 : previous.attempts + 1, cause(binding, bound.cause()));
            failures.put(binding, current);
            if (previous == null) {
                log.warn("Cannot listen on port {}; retrying: {}", binding, current.cause.reason());
            }
        }
    }

    private static BindAddresses.BindFailure cause(Binding binding, Throwable failure) throws InterruptedException {
        return PortOwnerLookup.of(binding.port().protocol(), binding.port().number(), binding.address())
                .map(owner -> new BindAddresses.BindFailure(binding, owner + " has it", true))
                .orElseGet(() -> new BindAddresses.BindFailure(binding, String.valueOf(failure.getMessage()), false));
    }

    /** Closes the ports and waits until they accept no more traffic. */
    public void closeAndAwait() throws InterruptedException {
        close();
        thread.join(RECONCILE_TIMEOUT.toMillis());
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
