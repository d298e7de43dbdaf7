package dev.mure.manager.planning.rollback;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import java.util.List;
import java.util.Optional;

/** Finds the revision that was current when another was created. After a rollback, that is not the one before it. */
public final class Predecessors {

    private Predecessors() {}

    /** Returns empty for a first revision, and if the predecessor is no longer retained. */
    public static Optional<Revision> of(ClusterState state, Revision revision) {
        return revision.getPredecessor() > 0
                ? state.revision(revision.getServiceId(), revision.getPredecessor())
                : fromRollbackMarks(List.copyOf(state.revisionsOf(revision.getServiceId())), revision.getNumber());
    }

    /** Earlier releases recorded no predecessor, but the {@linkplain RevisionMarks marks} of rollbacks usually tell. */
    private static Optional<Revision> fromRollbackMarks(List<Revision> revisions, long number) {
        List<Revision> older = revisions.reversed().stream().filter(other -> other.getNumber() < number).toList();
        if (older.isEmpty()) {
            return Optional.empty();
        }
        Revision preceding = older.getFirst();
        // A second rollback rejects the target of the first, and lowers its mark to this value too.
        Optional<Revision> restored = older.stream().filter(other -> other.getRestoredAfter() == number - 1
                && (!other.getRejected() || preceding.getRejected())).findFirst();
        // A later rollback to the same revision has overwritten its mark.
        return restored.or(() -> older.stream()
                .filter(other -> preceding.getRejected() && other.getRestoredAfter() >= number).findFirst())
                .or(() -> Optional.of(preceding));
    }
}
