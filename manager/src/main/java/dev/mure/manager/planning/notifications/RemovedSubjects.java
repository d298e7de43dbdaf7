package dev.mure.manager.planning.notifications;

import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.NamedObject.KindCase;
import java.util.Optional;

/** Recognizes the problems that ended by a removal, which a reader would otherwise take for a recovery. */
final class RemovedSubjects {
    private RemovedSubjects() {}

    /** Returns, for example, {@code node n4 was removed}; empty if what had the problem still exists. */
    static Optional<String> describe(ClusterState state, Explanation problem) {
        Optional<String> volume = ProblemKeys.volumeOfBackup(problem.getKey());
        if (volume.isPresent() && state.objectNamed(KindCase.VOLUME, volume.get()).isEmpty()) {
            return Optional.of("volume " + volume.get() + " was removed");
        }
        String id = problem.getId();
        boolean removed = switch (problem.getSubject()) {
            case NODE -> state.node(id).isEmpty();
            case SERVICE -> state.service(id).filter(service -> !service.getRemoved()).isEmpty();
            case STACK -> state.object(id).filter(stack -> !stack.getStack().getRemoved()).isEmpty();
            case CLUSTER, TASK, UNRECOGNIZED -> false;
        };
        return removed ? Optional.of(NotificationText.subject(problem) + " was removed") : Optional.empty();
    }
}
