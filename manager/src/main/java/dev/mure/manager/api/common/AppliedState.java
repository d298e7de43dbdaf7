package dev.mure.manager.api.common;

import dev.mure.manager.api.forwarding.ReadIndex;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** The state that this manager has applied, and its changes. A port, fed by {@code raft}. Thread-safe. */
public interface AppliedState {

    ClusterState current();

    /** Returns the state clock: that of the last applied entry, plus the time elapsed since. */
    long nowMillis();

    /** Waits until the state index is at least {@code index}. */
    ClusterState awaitIndex(long index, Duration timeout) throws InterruptedException, TimeoutException;

    /** Waits until the log is applied up to this position, as returned by {@link ReadIndex}. */
    ClusterState awaitLog(long logIndex, Duration timeout) throws InterruptedException, TimeoutException;

    /**
     * Subscribes to future changes. Read {@link #current()} after this call, so that no change is missed.
     *
     * @param name the subscriber's name, for diagnostics
     * @param filter selects the changes that wake the subscriber, because each wake-up adds to the cost of a write.
     *     Must be fast; may be called on any thread
     */
    ChangeSubscription subscribe(String name, Predicate<StateDelta> filter);

    /** One subscriber's changes. Memory is bounded, because unconsumed changes are merged. Not thread-safe. */
    interface ChangeSubscription extends AutoCloseable {

        /** Waits for the next change; returns empty if the subscription was closed. */
        Optional<Change> next() throws InterruptedException;

        /** Waits for the next change; returns empty on timeout or if the subscription was closed. */
        Optional<Change> next(Duration timeout) throws InterruptedException;

        @Override
        void close();
    }

    /**
     * A change of the state.
     *
     * @param state the state after the change
     * @param delta the objects that may differ from the last change that the subscriber consumed
     */
    record Change(ClusterState state, StateDelta delta) {}
}
