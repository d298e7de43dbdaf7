package dev.mure.manager.planning.explain.releases;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.rollback.RolledBackContent;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Urgency;
import java.util.Optional;

/** Finds the services that run with the old content of a secret or config, as after a rollback. */
public final class OutdatedFiles {

    private OutdatedFiles() {}

    public static Optional<Cause> of(ClusterState state, Service service) {
        Optional<FileReference> rolledBack = rolledBack(state, service);
        if (rolledBack.isPresent()) {
            return rolledBack.map(file -> new Cause(ProblemKind.FILE_OUTDATED, Urgency.URGENCY_WAITS,
                    find(state, service).equals(rolledBack)
                            ? "runs with the old content of " + file
                                    + ": the current content was rolled back, but deployments get it"
                            : "has the content of " + file + " that was rolled back, and it has not worked yet",
                    () -> replace(file)));
        }
        return find(state, service).map(file -> new Cause(ProblemKind.FILE_OUTDATED, Urgency.URGENCY_NOTE,
                "runs with the old content of " + file,
                () -> new Advice("unless that is intended, give it the content in FILE", file.updateCommand())));
    }

    /** Recommends other content if the current content was rolled back, because another deployment would get it too. */
    public static Optional<Advice> adviceAfterRollback(ClusterState state, Service service) {
        return rolledBack(state, service).map(OutdatedFiles::replace);
    }

    private static Advice replace(FileReference file) {
        return new Advice("give " + file + " the right content in FILE", file.updateCommand());
    }

    private static Optional<FileReference> rolledBack(ClusterState state, Service service) {
        return state.currentRevision(service).stream().flatMap(revision -> FileReference.in(revision.getTask()))
                .filter(file -> RolledBackContent.wasRolledBackBy(state, service, file)
                        && !isBeingReplaced(state, file))
                .findFirst();
    }

    /** Ignores a job that will not run again by itself, and content that a deployment is still rolling out. */
    public static Optional<FileReference> find(ClusterState state, Service service) {
        if (service.hasJob() && !service.hasSchedule()) {
            return Optional.empty();
        }
        return state.currentRevision(service).stream()
                .flatMap(revision -> Rotations.outdated(state, revision.getTask()).stream())
                .filter(file -> !isBeingReplaced(state, file)).findFirst();
    }

    private static boolean isBeingReplaced(ClusterState state, FileReference file) {
        for (NamedObject stack : state.objects(KindCase.STACK)) {
            StackRollout rollout = stack.getStack().getRollout();
            if (StackStates.isInProgress(rollout) && rollout.getReplacedFileIdsList().stream()
                    .flatMap(id -> state.object(id).stream())
                    .anyMatch(replaced -> file.refersTo(replaced.getKindCase(), replaced.getName()))) {
                return true;
            }
        }
        return false;
    }
}
