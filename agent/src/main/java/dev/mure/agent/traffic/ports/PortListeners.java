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
 * Listens on the published ports that are wanted, and on no others. A port that somebody else on the machine has is tried again as long as it is
 * wanted; the other ones don't wait for it.
 */
public final class PortListeners implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PortListeners.class);

    /** Another program may have let go of a port, and an interface may have got an address. */
    private static final Duration LOOK = Duration.ofSeconds(1);

    private static final Duration LOOK_LIMIT = Duration.ofSeconds(2);

    /** To find out who has a port takes a look at all processes. */
    private static final int TRIES_FOR_ONE_HOLDER = 10;

    private final Supplier<Set<PublishedPort>> wanted;
    private final Function<Opening, ChannelFuture> listen;
    private final Semaphore changes = new Semaphore(0);
    private final BlockingQueue<CountDownLatch> waiting = new LinkedBlockingQueue<>();
    private final Thread thread = Thread.ofVirtual().name("published-ports").unstarted(this::run);
    // Only its thread.
    private final Map<Opening, Channel> open = new HashMap<>();
    private final Map<Opening, Failure> failed = new HashMap<>();

    private volatile List<ClosedPort> closed = List.of();
    private volatile List<String> missingAddresses = List.of();

    /** Why a port is not open, and how often it was tried. */
    private record Failure(int tries, BindAddresses.Failed cause) {}

    /** @param listen opens a port at one place, and passes on what comes there */
    public PortListeners(Supplier<Set<PublishedPort>> wanted, Function<Opening, ChannelFuture> listen) {
        this.wanted = wanted;
        this.listen = listen;
    }

    public void start() {
        thread.start();
    }

    /** Others may be wanted now. Does not block. */
    public void changed() {
        changes.release();
    }

    /** The same, and waits until it has looked. */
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
                letGo(known.getValue()); // Its port may be wanted at another address, or by the engine.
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

    /** Ports that are closed on this machine, and were at the look before too: an agent may just be taking over from another one. */
    public List<ClosedPort> closed() {
        return closed;
    }

    /** Addresses and interfaces that ports are bound to and that this machine does not have. */
    public List<String> missingAddresses() {
        return missingAddresses;
    }

    /**
     * Java closes a socket only when its event loop looks for news the next time. That is before it comes to a task that was not due when it
     * looked last.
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

    /** Closes the ports, and waits until nothing comes to them any more. */
    public void finish() throws InterruptedException {
        close();
        thread.join(LOOK_LIMIT.toMillis());
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
