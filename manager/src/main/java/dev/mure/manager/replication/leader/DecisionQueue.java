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
 * Decisions that wait for the leader's thread, and their callers, who wait for the outcome: none for longer than it is willing to, and
 * none after the term. Thread-safe.
 */
final class DecisionQueue implements AutoCloseable {

    private static final int PLACES = 1_024;
    /** Between two looks whose time is over. A timer for each that waits would wake a thread twice for each decision. */
    private static final Duration LOOK_AT_DEADLINES = Duration.ofMillis(100);

    private final BlockingQueue<PendingDecision<?>> waiting = new ArrayBlockingQueue<>(PLACES);
    /** All that somebody waits for, taken out of the queue or not. */
    private final Set<PendingDecision<?>> open = ConcurrentHashMap.newKeySet();
    private final Thread deadlines;
    /** That thread waits for a decision to come. */
    private volatile boolean resting;
    private volatile boolean closed;

    /**
     * An empty one; {@link #start} lets deadlines count.
     *
     * @param name of its thread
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

    /** The next decision, if one comes within that time. */
    Optional<PendingDecision<?>> next(long millis) throws InterruptedException {
        return Optional.ofNullable(waiting.poll(millis, TimeUnit.MILLISECONDS));
    }

    /** Takes out what waits, at most so many. */
    void drainTo(Collection<? super PendingDecision<?>> tickets, int most) {
        waiting.drainTo(tickets, most);
    }

    /** How many wait for the leader's thread. */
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

    /** The term is over: what waits is refused, and of what was taken out the outcome is unknown. Any thread; does not block. */
    @Override
    public void close() {
        closed = true;
        deadlines.interrupt();
        abandonAll();
    }

    /** Lets in whoever waits for a place, too, to be told the same. */
    private void abandonAll() {
        open.forEach(ticket -> ticket.abandon("this manager stopped leading"));
        waiting.clear();
    }
}
