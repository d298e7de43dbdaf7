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
 * Delivers the state changes that match one subscriber's filter. Pending changes are merged into one, so a slow
 * subscriber neither blocks the publisher nor misses anything. One thread consumes; any thread may close.
 */
public final class Subscription implements AutoCloseable {

    /**
     * A pending delta with more ids than this is replaced by "everything may have changed", because merging costs time
     * on the apply thread.
     */
    static final int MAX_IDS = 20_000;

    private final String name;
    private final Predicate<StateDelta> filter;
    private final Consumer<Subscription> onClose;
    private final AtomicReference<@Nullable StateChange> pending = new AtomicReference<>();
    private volatile @Nullable Thread consumer;
    private volatile boolean closed;

    Subscription(String name, Predicate<StateDelta> filter, Consumer<Subscription> onClose) {
        this.name = name;
        this.filter = filter;
        this.onClose = onClose;
    }

    /**
     * Waits for the next change. Preferred for subscribers that consume every change: the timer that a virtual thread
     * sets for a timed wait costs as much as the wake-up itself.
     *
     * @return empty if the subscription was closed
     */
    public Optional<StateChange> take() throws InterruptedException {
        consumer = Thread.currentThread();
        Optional<StateChange> change = poll();
        while (change.isEmpty() && !closed) {
            LockSupport.park(this);
            change = poll();
        }
        return change;
    }

    /**
     * Waits for the next change, for at most the given time.
     *
     * @return empty on timeout, or if the subscription was closed
     */
    public Optional<StateChange> take(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        consumer = Thread.currentThread();
        Optional<StateChange> change = poll();
        while (change.isEmpty() && !closed && !deadline.isExpired()) {
            LockSupport.parkNanos(this, deadline.remaining().toNanos());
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

    /** Cancels the subscription; a blocked {@link #take} returns immediately. */
    @Override
    public void close() {
        closed = true;
        onClose.accept(this);
        wake();
    }

    /** Called only by the apply thread. Never blocks. */
    void offer(ClusterState state, StateDelta delta) {
        if (!filter.test(delta)) {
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
        return delta.nodes().size() + delta.services().size() + delta.tasks().size() + delta.removedTasks().size();
    }

    private void wake() {
        Thread waiting = consumer;
        if (waiting != null) {
            LockSupport.unpark(waiting);
        }
    }

    @Override
    public String toString() {
        return "Subscription[" + name + "]";
    }

    /**
     * The changes since a subscriber's previous update.
     *
     * @param state the latest state that matched the subscription when the change was taken
     * @param delta the difference from the previous change's state; may include unchanged objects, but never omits a
     *     changed one
     */
    public record StateChange(ClusterState state, StateDelta delta) {}
}
