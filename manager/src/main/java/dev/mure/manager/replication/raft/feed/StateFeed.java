package dev.mure.manager.replication.raft.feed;

import dev.mure.manager.replication.raft.ReadBarrier;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Publishes this member's applied state: callers can read it, wait for it, subscribe to changes, and read the state
 * clock. Readers never block the apply thread, which is the only writer.
 */
public final class StateFeed {

    /**
     * The applied position of this member.
     *
     * @param logIndex the log index of the last applied entry, whether or not it held transactions
     * @param anchorMillis a reading of the state clock
     * @param anchorNanos the local monotonic time of that reading
     */
    private record Position(ClusterState state, long logIndex, long anchorMillis, long anchorNanos) {
        long now(long nanos) {
            return anchorMillis + Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos - anchorNanos));
        }
    }

    /** A state, and the log index of the last entry that was applied to it. */
    public record Applied(ClusterState state, long logIndex) {}

    private final LongSupplier nanoTime;
    private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition advanced = lock.newCondition();
    private final AtomicInteger waiters = new AtomicInteger();
    private volatile Position position;

    /**
     * Creates a feed that starts with the empty state.
     *
     * @param nanoTime monotonic time in nanoseconds
     */
    public StateFeed(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        position = new Position(ClusterState.empty(), -1, 0, nanoTime.getAsLong());
    }

    /** Returns the latest applied state. */
    public ClusterState current() {
        return position.state;
    }

    /** Returns {@link #current} and {@link #logIndex} as of the same moment. */
    public Applied applied() {
        Position latest = position;
        return new Applied(latest.state, latest.logIndex);
    }

    /**
     * Returns the log index of the last applied entry; -1 before the first. This is not the state index that clients
     * see.
     */
    public long logIndex() {
        return position.logIndex;
    }

    /**
     * Returns the state clock in milliseconds: the last applied reading plus the time elapsed since. It is monotonic on
     * the leader of an open term; on a follower it may step back by the latency of a commit.
     */
    public long now() {
        return position.now(nanoTime.getAsLong());
    }

    /**
     * Waits until the state index is at least the given one.
     *
     * @param stateIndex as in {@link ClusterState#index()}
     */
    public ClusterState awaitIndex(long stateIndex, Duration timeout) throws TimeoutException, InterruptedException {
        return await(current -> current.state.index(), stateIndex, timeout, "state index");
    }

    /** Waits for a state newer than {@code seen}, for at most a minute. */
    public void awaitNewerThan(ClusterState seen) throws InterruptedException {
        try {
            ClusterState _ = awaitIndex(seen.index() + 1, Duration.ofMinutes(1));
        } catch (TimeoutException e) {
            // An idle cluster is not an error.
        }
    }

    /**
     * Waits until the log is applied up to the given index.
     *
     * @param logIndex as returned by {@link ReadBarrier#readIndex}
     */
    public ClusterState awaitLog(long logIndex, Duration timeout) throws TimeoutException, InterruptedException {
        return await(Position::logIndex, logIndex, timeout, "log index");
    }

    /**
     * Subscribes to changes applied from now on. To miss nothing, read {@link #current()} after this call.
     *
     * @param name for diagnostics
     * @param filter selects the changes that wake the subscriber; runs on the apply thread, so it must be fast
     */
    public Subscription subscribe(String name, Predicate<StateDelta> filter) {
        Subscription subscription = new Subscription(name, filter, subscriptions::remove);
        subscriptions.add(subscription);
        return subscription;
    }

    /**
     * Publishes a new state. Called by the apply thread.
     *
     * @param proposedLocally true if this member proposed the entry in the term in which it was applied, so that its
     *     clock reading is local
     */
    public void onApplied(ClusterState state, StateDelta delta, long logIndex, boolean proposedLocally) {
        publish(nextPosition(state, logIndex, proposedLocally));
        if (!delta.isEmpty()) {
            subscriptions.forEach(subscription -> subscription.offer(state, delta));
        }
    }

    /** Advances the log index past one of Ratis' internal entries. Called by the apply thread. */
    public void onInternalEntry(long logIndex) {
        Position before = position;
        publish(new Position(before.state, logIndex, before.anchorMillis, before.anchorNanos));
    }

    /** Publishes a state that was restored from a snapshot. */
    public void onRestored(ClusterState state, long logIndex) {
        publish(new Position(state, logIndex, state.clockMillis(), nanoTime.getAsLong()));
        subscriptions.forEach(subscription -> subscription.offer(state, StateDelta.RESTORED));
    }

    /**
     * Returns the new position with its clock anchor. An entry carries the clock reading from when it was decided, one
     * commit latency ago. Re-anchoring at every entry would slow the clock down under load, so the leader, which
     * produced the reading, keeps its own anchor.
     */
    private Position nextPosition(ClusterState state, long logIndex, boolean proposedLocally) {
        Position before = position;
        long nanos = nanoTime.getAsLong();
        boolean keepAnchor =
                state.clockMillis() == before.state.clockMillis()
                        || (proposedLocally && state.clockMillis() <= before.now(nanos));
        return keepAnchor
                ? new Position(state, logIndex, before.anchorMillis, before.anchorNanos)
                : new Position(state, logIndex, state.clockMillis(), nanos);
    }

    private void publish(Position next) {
        position = next;
        if (waiters.get() > 0) {
            lock.lock();
            try {
                advanced.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    private ClusterState await(ToLongFunction<Position> indexOf, long target, Duration timeout, String indexName)
            throws TimeoutException, InterruptedException {
        Position current = position;
        if (indexOf.applyAsLong(current) >= target) {
            return current.state;
        }
        long remainingNanos = timeout.toNanos();
        lock.lockInterruptibly();
        try {
            waiters.incrementAndGet();
            for (current = position; indexOf.applyAsLong(current) < target; current = position) {
                if (remainingNanos <= 0) {
                    throw new TimeoutException(
                            "this manager is at " + indexName + " " + indexOf.applyAsLong(current) + ", waited for "
                                    + target);
                }
                remainingNanos = advanced.awaitNanos(remainingNanos);
            }
            return current.state;
        } finally {
            waiters.decrementAndGet();
            lock.unlock();
        }
    }
}
