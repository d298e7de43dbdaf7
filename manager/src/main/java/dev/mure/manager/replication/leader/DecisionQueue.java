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

    private static final int CAPACITY = 1_024;
    /** Deadlines are polled, because a timer per decision would wake a thread twice for each decision. */
    private static final Duration DEADLINE_POLL_INTERVAL = Duration.ofMillis(100);

    private final BlockingQueue<PendingDecision<?>> queue = new ArrayBlockingQueue<>(CAPACITY);
    /** All decisions whose callers are waiting, whether still queued or not. */
    private final Set<PendingDecision<?>> outstanding = ConcurrentHashMap.newKeySet();
    private final Thread deadlineThread;
    /** True while the deadline thread is parked, or about to park, until a decision arrives. */
    private volatile boolean idle;
    private volatile boolean closed;

    /**
     * Creates an empty queue; {@link #start} starts enforcing deadlines.
     *
     * @param name the name of the deadline thread
     */
    DecisionQueue(String name) {
        deadlineThread = Thread.ofVirtual().name(name).unstarted(this::watchDeadlines);
    }

    void start() {
        deadlineThread.start();
    }

    /** See {@link Decisions#commit} and {@link PendingDecision}. */
    <R> R commit(Decision<R> decision, boolean needsConfirmation, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        PendingDecision<R> request = new PendingDecision<>(decision, needsConfirmation, timeout, System.nanoTime());
        outstanding.add(request);
        if (idle) {
            LockSupport.unpark(deadlineThread);
        }
        try {
            if (!queue.offer(request, timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new NotLeadingException("the leader has " + CAPACITY + " requests waiting: try again");
            }
            if (closed) {
                abandonAll();
            }
            return request.await();
        } finally {
            outstanding.remove(request);
        }
    }

    /** Returns the next decision, if one arrives within the timeout. */
    Optional<PendingDecision<?>> poll(long timeoutMillis) throws InterruptedException {
        return Optional.ofNullable(queue.poll(timeoutMillis, TimeUnit.MILLISECONDS));
    }

    /** Moves at most {@code max} queued decisions to {@code target}. */
    void drainTo(Collection<? super PendingDecision<?>> target, int max) {
        queue.drainTo(target, max);
    }

    /** Returns the number of decisions that wait for the leader thread. */
    int size() {
        return queue.size();
    }

    private void watchDeadlines() {
        try {
            while (!closed) {
                idle = true;
                if (outstanding.isEmpty()) {
                    LockSupport.park(this);
                }
                idle = false;
                Thread.sleep(DEADLINE_POLL_INTERVAL);
                long now = System.nanoTime();
                outstanding.forEach(request -> request.expire(now));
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
        deadlineThread.interrupt();
        abandonAll();
    }

    /** Clearing the queue also unblocks callers that wait for space, so that they get the same error. */
    private void abandonAll() {
        outstanding.forEach(request -> request.abandon("this manager lost leadership"));
        queue.clear();
    }
}
