package dev.mure.manager.replication.leader;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Queues decisions for the leader thread while their callers wait for the outcome. No caller waits beyond its timeout
 * or the end of the term. Thread-safe.
 */
final class DecisionQueue implements AutoCloseable {

    private static final int PLACES = 1_024;
    /** Deadlines are polled, because a timer per decision would wake a thread twice for each decision. */
    private static final Duration LOOK_AT_DEADLINES = Duration.ofMillis(100);

    private final BlockingQueue<PendingDecision<?>> waiting = new ArrayBlockingQueue<>(PLACES);
    /** All decisions whose callers are waiting, whether still queued or not. */
    private final Set<PendingDecision<?>> open = ConcurrentHashMap.newKeySet();
    private final Thread deadlines;
    /** True while the deadline thread is parked, or about to park, until a decision arrives. */
    private volatile boolean resting;
    private volatile boolean closed;

    /**
     * Creates an empty queue; {@link #start} starts enforcing deadlines.
     *
     * @param name the name of the deadline thread
     */
    DecisionQueue(String name) {
        deadlines = Thread.ofVirtual().name(name).unstarted(this::watchDeadlines);
    }

    void start() {
        deadlines.start();
    }

    /** See {@link Decisions#commit}. */
    <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        PendingDecision<R> ticket = new PendingDecision<>(decision, timeout, System.nanoTime());
        open.add(ticket);
        if (resting) {
            LockSupport.unpark(deadlines);
        }
        try {
            if (!waiting.offer(ticket, timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new NotLeadingException("the leader has " + PLACES + " requests waiting: try again");
            }
            if (closed) {
                abandonAll();
            }
            return ticket.await();
        } finally {
            open.remove(ticket);
        }
    }

    /** Returns the next decision, if one arrives within the timeout. */
    Optional<PendingDecision<?>> next(long millis) throws InterruptedException {
        return Optional.ofNullable(waiting.poll(millis, TimeUnit.MILLISECONDS));
    }

    /** Moves at most {@code max} queued decisions to {@code target}. */
    void drainTo(Collection<? super PendingDecision<?>> tickets, int most) {
        waiting.drainTo(tickets, most);
    }

    /** Returns the number of decisions that wait for the leader thread. */
    int size() {
        return waiting.size();
    }

    private void watchDeadlines() {
        try {
            while (!closed) {
                resting = true;
                if (open.isEmpty()) {
                    LockSupport.park(this);
                }
                resting = false;
                Thread.sleep(LOOK_AT_DEADLINES);
                long now = System.nanoTime();
                open.forEach(ticket -> ticket.expire(now));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Ends the term: queued decisions fail as not applied, and those already claimed get an unknown outcome.
     * Thread-safe; does not block.
     */
    @Override
    public void close() {
        closed = true;
        deadlines.interrupt();
        abandonAll();
    }

    /** Clearing the queue also unblocks callers that wait for space, so that they get the same error. */
    private void abandonAll() {
        open.forEach(ticket -> ticket.abandon("this manager stopped leading"));
        waiting.clear();
    }
}
