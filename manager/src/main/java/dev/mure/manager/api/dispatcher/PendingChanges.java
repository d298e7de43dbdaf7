package dev.mure.manager.api.dispatcher;

import dev.mure.manager.state.store.ClusterState;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * The changes for one node that its session has not processed yet. Usually only a task or two out of hundreds have
 * changed, and then only those tasks are compared. Thread-safe.
 */
final class PendingChanges {
    /** Bounds the backlog for an agent that does not read. */
    private static final int MAX_TASKS = 1_000;

    /**
     * The extent of the comparison that the session has to make. It must use the given state: the dispatcher may skip a
     * newer one, and would then not notice that a value has changed back.
     */
    sealed interface Scope {
        record Nothing() implements Scope {}

        /** Only these tasks have changed up to {@code state}; later states may have other changes. */
        record Tasks(ClusterState state, Set<String> ids) implements Scope {}

        record Everything(ClusterState state) implements Scope {}
    }

    private Scope pending = new Scope.Nothing();

    synchronized void markAll(ClusterState state) {
        pending = new Scope.Everything(state);
    }

    /** Records changed tasks. If the same state change affects more than tasks, call {@link #markAll} first. */
    synchronized void markTasks(ClusterState state, Collection<String> changed) {
        if (pending instanceof Scope.Everything) {
            markAll(state);
            return;
        }
        Set<String> ids = pending instanceof Scope.Tasks previous ? previous.ids() : new HashSet<>();
        ids.addAll(changed);
        pending = ids.size() > MAX_TASKS ? new Scope.Everything(state) : new Scope.Tasks(state, ids);
    }

    synchronized Scope take() {
        Scope taken = pending;
        pending = new Scope.Nothing();
        return taken;
    }
}
