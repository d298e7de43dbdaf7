package dev.mure.manager.api.dispatcher;

import dev.mure.manager.state.store.ClusterState;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * What has changed for a node since its session last looked. Mostly that is a task or two of hundreds, and then only these are compared. Any
 * thread.
 */
final class PendingChanges {
    /** What piles up for an agent that does not read. */
    private static final int MOST_TASKS = 1_000;

    /** What to look at. */
    sealed interface Scope {
        record Nothing() implements Scope {}

        /** Up to that state nothing else has changed; of a later one that is not known. */
        record Tasks(ClusterState state, Set<String> ids) implements Scope {}

        record Everything() implements Scope {}
    }

    private Scope unseen = new Scope.Nothing();

    synchronized void everything() {
        unseen = new Scope.Everything();
    }

    /** To be called after {@link #everything}, where the same change of the state has more than tasks. */
    synchronized void tasks(ClusterState state, Collection<String> changed) {
        if (unseen instanceof Scope.Everything) {
            return;
        }
        Set<String> ids = unseen instanceof Scope.Tasks known ? known.ids() : new HashSet<>();
        ids.addAll(changed);
        unseen = ids.size() > MOST_TASKS ? new Scope.Everything() : new Scope.Tasks(state, ids);
    }

    synchronized Scope take() {
        Scope taken = unseen;
        unseen = new Scope.Nothing();
        return taken;
    }
}
