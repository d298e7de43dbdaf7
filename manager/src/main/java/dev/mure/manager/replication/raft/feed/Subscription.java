package dev.mure.manager.replication.raft.feed;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What changes and concerns one subscriber. Changes that it did not take yet are merged into one, so a slow subscriber holds nothing back
 * and misses nothing. One thread takes; any thread may close.
 */
public final class Subscription implements AutoCloseable {

    /** With more ids than this waiting, they are dropped for "everything may differ": merging costs the applying thread. */
    static final int MAX_IDS = 20_000;

    private final String name;
    private final Predicate<StateDelta> concern;
    private final Consumer<Subscription> onClose;
    private final AtomicReference<@Nullable StateChange> pending = new AtomicReference<>();
    private volatile @Nullable Thread taker;
    private volatile boolean closed;

    Subscription(String name, Predicate<StateDelta> concern, Consumer<Subscription> onClose) {
        this.name = name;
        this.concern = concern;
        this.onClose = onClose;
    }

    /**
     * Waits for a change and takes it. For those who take all of them: the timer that a virtual thread sets for each wait with a deadline
     * costs as much as the wake-up.
     *
     * @return empty if the subscription was closed
     */
    public Optional<StateChange> take() throws InterruptedException {
        taker = Thread.currentThread();
        Optional<StateChange> change = poll();
        while (change.isEmpty() && !closed) {
            LockSupport.park(this);
            change = poll();
        }
        return change;
    }

    /**
     * Waits for a change for so long at most, and takes it.
     *
     * @return empty if there was none in that time, or if the subscription was closed
     */
    public Optional<StateChange> take(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.in(timeout);
        taker = Thread.currentThread();
        Optional<StateChange> change = poll();
        while (change.isEmpty() && !closed && !deadline.isOver()) {
            LockSupport.parkNanos(this, deadline.left().toNanos());
            change = poll();
        }
        return change;
    }

    private Optional<StateChange> poll() throws InterruptedException {
        Optional<StateChange> change = Optional.ofNullable(pending.getAndSet(null));
        if (change.isEmpty() && Thread.interrupted()) {
            throw new InterruptedException();
        }
        return change;
    }

    /** Ends it; a waiting {@link #take} returns at once. */
    @Override
    public void close() {
        closed = true;
        onClose.accept(this);
        wake();
    }

    /** Called by the applying thread only. Never blocks. */
    void offer(ClusterState state, StateDelta delta) {
        if (!concern.test(delta)) {
            return;
        }
        StateChange waiting = pending.get();
        while (!pending.compareAndSet(waiting, merge(waiting, state, delta))) {
            waiting = pending.get();
        }
        if (waiting == null) {
            wake();
        }
    }

    private static StateChange merge(@Nullable StateChange waiting, ClusterState state, StateDelta delta) {
        if (waiting == null) {
            return new StateChange(state, delta);
        }
        StateDelta merged = size(waiting.delta()) > MAX_IDS ? StateDelta.RESTORED : waiting.delta().merge(delta);
        return new StateChange(state, merged);
    }

    private static int size(StateDelta delta) {
        return delta.nodes().size() + delta.services().size() + delta.tasks().size() + delta.forgotten().size();
    }

    private void wake() {
        Thread waiting = taker;
        if (waiting != null) {
            LockSupport.unpark(waiting);
        }
    }

    @Override
    public String toString() {
        return "Subscription[" + name + "]";
    }
}
