package dev.mure.manager.api.common;

import dev.mure.manager.state.limits.Limits;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the memory of all responses that a manager is building or sending, on all its APIs. A request charges its
 * {@link Reservation} as its response grows. If the budget is used up, the request drops what it has built, waits
 * without holding anything, and starts again. While requests wait, the clients that have stopped reading are
 * disconnected. Thread-safe.
 */
public final class ResponseBudget {

    private static final Logger log = LoggerFactory.getLogger(ResponseBudget.class);

    private static final Context.Key<Reservation> CURRENT = Context.key("mure-reservation");
    private static final Duration STALL_CHECK_INTERVAL = Duration.ofMillis(200);

    /** The receiver of a response. Neither method may block. */
    public interface Client {

        /** True if the client has stopped reading. */
        boolean isStalled();

        /** Closes the client's connection, so that the owner of the reservation closes that too. */
        void disconnect();
    }

    private final long capacity;
    /** Large responses leave a quarter of the capacity to the medium ones, which therefore need not queue. */
    private final long largeCapacity;
    private final Duration waitTimeout;
    private final Set<Reservation> holders = new HashSet<>();
    private final SequencedSet<Waiter> queue = new LinkedHashSet<>();
    private final AtomicLong opened = new AtomicLong();
    private long total;
    private boolean checkingStalls;
    /** True from a disconnect until the queue is empty. The older waiters are then likely to stall too. */
    private boolean newestFirst;

    private record Waiter(Reservation reservation, long bytes, CountDownLatch done) {}

    /** @param waitTimeout how long a request may wait for its share */
    public ResponseBudget(long capacity, Duration waitTimeout) {
        this.capacity = capacity;
        this.largeCapacity = capacity / 4 * 3;
        this.waitTimeout = waitTimeout;
    }

    /** Returns a budget of an eighth of the heap. */
    public static ResponseBudget ofHeap() {
        return new ResponseBudget(Runtime.getRuntime().maxMemory() / 8, Limits.RESPONSE_WAIT);
    }

    /** Opens the reservation of one request. It is empty, and must be closed. */
    public Reservation open(Client client) {
        return new Reservation(client);
    }

    /** Returns the bytes that all reservations hold. */
    public synchronized long reservedBytes() {
        return total;
    }

    /** Returns the number of requests that are waiting. */
    public synchronized int waiting() {
        return queue.size();
    }

    /** Charges the reservation of the current call, if it has one; see {@link Reservation#charge}. */
    static void chargeCurrentCall(long bytes) {
        Reservation reservation = CURRENT.get();
        if (reservation != null) {
            reservation.charge(bytes);
        }
    }

    /** True if the current call's response will be dropped and built again. */
    public static boolean willRepeatCurrentCall() {
        Reservation reservation = CURRENT.get();
        return reservation != null && reservation.isDenied();
    }

    private void admitWaiters() {
        while (!queue.isEmpty()) {
            Waiter next = newestFirst
                    ? Collections.max(queue, Comparator.comparingLong(waiter -> waiter.reservation.number))
                    : queue.getFirst();
            if (total + next.bytes > largeCapacity) {
                return;
            }
            queue.remove(next);
            next.reservation.hold(next.reservation.held + next.bytes);
            next.done.countDown();
        }
        newestFirst = false;
    }

    private void disconnectStalledClients() {
        try {
            do {
                Thread.sleep(STALL_CHECK_INTERVAL);
                List<Client> stalled = takeStalledClients();
                if (!stalled.isEmpty()) {
                    log.warn("Disconnecting clients that do not read their responses: {}", stalled.size());
                    stalled.forEach(Client::disconnect);
                }
            } while (continuesStallChecks());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized List<Client> takeStalledClients() {
        List<Client> stalled = queue.isEmpty()
                ? List.of()
                : holders.stream().map(holder -> holder.client).filter(Client::isStalled).toList();
        newestFirst |= !stalled.isEmpty();
        return stalled;
    }

    private synchronized boolean continuesStallChecks() {
        checkingStalls = !queue.isEmpty();
        return checkingStalls;
    }

    /** One request's share of the budget. */
    public final class Reservation implements AutoCloseable {

        private final Client client;
        /** Orders requests by their arrival. An expensive one may reach the queue after later ones. */
        private final long number = opened.incrementAndGet();
        /** The size of what the request has in memory. */
        private long charged;
        /** The bytes that count against the budget: none for a small response, and more than charged after a wait. */
        private long held;
        private boolean building;
        /** True after a wait. The request may then exceed the budget, so that a response of any size gets built. */
        private boolean admitted;
        /** True once the client has read a large part of its response. It does not queue with stalled clients again. */
        private boolean hasRead;
        private boolean denied;
        private boolean closed;
        private CountDownLatch wait = new CountDownLatch(0);

        private Reservation(Client client) {
            this.client = client;
        }

        /** Returns the current context with this reservation, which the lists that are built in it charge. */
        public Context context() {
            return Context.current().withValue(CURRENT, this);
        }

        /**
         * Builds a response, or its next part once the previous one has been sent. If a charge is denied, the result is
         * dropped, and the builder runs again after a wait.
         *
         * @param builder has no side effects, and returns a failure as its result
         * @throws StatusException if the wait times out, or the reservation is closed
         */
        public <T> T build(Supplier<T> builder) throws StatusException {
            synchronized (ResponseBudget.this) {
                hasRead |= held > 0;
                settle(0);
            }
            while (true) {
                setBuilding(true);
                try {
                    T result = builder.get();
                    if (!isDenied()) {
                        return result;
                    }
                } finally {
                    setBuilding(false);
                }
                long needed = Math.max(charged(), Limits.MESSAGE_BYTES);
                settle(0);
                awaitTurn(needed);
                synchronized (ResponseBudget.this) {
                    admitted = true;
                }
            }
        }

        private void setBuilding(boolean value) {
            synchronized (ResponseBudget.this) {
                building = value;
                denied = false;
            }
        }

        private boolean isDenied() {
            synchronized (ResponseBudget.this) {
                return denied;
            }
        }

        /**
         * Adds to the size of the response, or subtracts from it. Outside {@link #build} a charge always succeeds,
         * because a write cannot be repeated.
         *
         * @throws io.grpc.StatusRuntimeException if the charge is denied
         */
        public void charge(long bytes) {
            synchronized (ResponseBudget.this) {
                charged += bytes;
                if (charged <= Math.max(held, Limits.SMALL_RESPONSE_BYTES)) {
                    return;
                }
                if (building && !admitted && !hasRoomFor(charged)) {
                    denied = true;
                    throw Status.RESOURCE_EXHAUSTED.withDescription("the response has to wait").asRuntimeException();
                }
                hold(charged);
            }
        }

        /** Returns the sum of the charges. */
        public long charged() {
            synchronized (ResponseBudget.this) {
                return charged;
            }
        }

        /** Replaces all charges with one, and releases the rest: the response is built, and only its bytes remain. */
        public void settle(long bytes) {
            synchronized (ResponseBudget.this) {
                charge(bytes - charged);
                hold(bytes <= Limits.SMALL_RESPONSE_BYTES ? 0 : bytes);
                admitted = false;
                admitWaiters();
            }
        }

        /**
         * Charges for a message of a stream, and waits if necessary. The message must refer to shared objects, because
         * it does not count while it waits.
         *
         * @throws StatusException if the wait times out, or the reservation is closed
         */
        public void awaitAndCharge(long bytes) throws StatusException {
            synchronized (ResponseBudget.this) {
                if (charged + bytes <= Limits.SMALL_RESPONSE_BYTES || hasRoomFor(charged + bytes)) {
                    charge(bytes);
                    return;
                }
            }
            awaitTurn(bytes);
            charge(bytes);
        }

        /** Takes back a charge for bytes that have been sent. */
        public void release(long bytes) {
            synchronized (ResponseBudget.this) {
                long before = charged;
                charged -= bytes;
                // An admission that has not been charged yet stays.
                hold(Math.max(0, held - before) + (charged <= Limits.SMALL_RESPONSE_BYTES ? 0 : charged));
                admitWaiters();
            }
        }

        private boolean hasRoomFor(long bytes) {
            long others = total - held;
            if (bytes <= Limits.MEDIUM_RESPONSE_BYTES || (hasRead && newestFirst)) {
                return others + bytes <= capacity;
            }
            // Half of the reserve, so that a few slow readers of large lists do not hold up Prometheus or 'service ls'.
            if (bytes <= Limits.MODERATE_RESPONSE_BYTES) {
                return others + bytes <= (capacity + largeCapacity) / 2;
            }
            return others + bytes <= largeCapacity && queue.isEmpty();
        }

        private void hold(long bytes) {
            long next = closed ? 0 : bytes;
            if (held == 0 && next > 0) {
                holders.add(this);
            } else if (held > 0 && next == 0) {
                holders.remove(this);
            }
            total += next - held;
            held = next;
        }

        private void awaitTurn(long bytes) throws StatusException {
            Waiter waiter = new Waiter(this, Math.min(bytes, largeCapacity), new CountDownLatch(1));
            synchronized (ResponseBudget.this) {
                requireOpen();
                wait = waiter.done;
                queue.add(waiter);
                admitWaiters();
                if (!queue.isEmpty() && !checkingStalls) {
                    checkingStalls = true;
                    Thread.ofVirtual().name("stalled-clients").start(ResponseBudget.this::disconnectStalledClients);
                }
            }
            try {
                var _ = waiter.done.await(waitTimeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            synchronized (ResponseBudget.this) {
                boolean stillWaiting = queue.remove(waiter);
                admitWaiters();
                requireOpen();
                if (stillWaiting) {
                    throw Status.UNAVAILABLE.withDescription("this manager is busy sending large responses to other"
                            + " clients: try again, or use another manager").asException();
                }
            }
        }

        private void requireOpen() throws StatusException {
            if (closed) {
                throw Status.CANCELLED.withDescription("the client disconnected").asException();
            }
        }

        /** Releases everything, and ends a wait. */
        @Override
        public void close() {
            synchronized (ResponseBudget.this) {
                closed = true;
                hold(0);
                wait.countDown();
                admitWaiters();
            }
        }
    }
}
