package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Makes an older revision the current one again. Unlike in Docker, a rollback targets the last revision that is known
 * to work rather than simply the previous one, and leaves replicas, labels and policies unchanged.
 */
public final class Rollback {

    private Rollback() {}

    /**
     * Returns the default rollback target: the newest stable revision whose spec differs from the current one or, if
     * there is none, the newest revision that all slots ran at least briefly. Specs are compared because a user who
     * retries an update after a rollback has two revisions of the same spec, and wants to leave both. Revisions that
     * refer to a removed secret, config or network are skipped, as are those with host access that has been disabled
     * or with a host port that now serves domains.
     */
    public static Optional<Revision> target(ClusterState state, Service service) {
        Optional<Revision> current = state.currentRevision(service);
        List<Revision> others = state.revisionsOf(service.getId())
                .stream()
                .filter(revision -> revision.getNumber() != service.getRevision())
                .filter(revision -> current.filter(currentRevision -> CurrentSpec.equal(currentRevision, revision))
                        .isEmpty())
                .filter(revision -> FileReference.firstMissing(state, revision.getTask()).isEmpty()
                        && TaskNetworks.firstMissing(state, revision.getTask()).isEmpty())
                .filter(revision -> HostAccessPolicy.allows(state, revision.getTask()))
                .filter(revision -> DomainPorts.findConflict(state, revision.getTask()).isEmpty())
                .toList();
        return newest(others, Revision::getStable).or(() -> newest(others, Revision::hasStableAt));
    }

    private static Optional<Revision> newest(List<Revision> revisions, Predicate<Revision> filter) {
        return revisions.stream().filter(filter).reduce((older, newer) -> newer);
    }

    /**
     * Returns the mutations of a rollback: its rollout replaces any existing one, and the target becomes the current
     * revision. The rollout comes first because it fully describes the rollback, so a leader that finds only this
     * mutation applied can complete the rest.
     *
     * @param message the message for the user, in Docker's wording of UpdateStatus.Message
     */
    public static List<Mutation> to(ClusterState state, Service service, Revision target, String message,
            long nowMillis) {
        Service rolledBack =
                TargetPorts.of(target).applyTo(service.toBuilder().setRevision(target.getNumber()).build());
        Rollout rollout =
                RolloutStart.forRollback(state, service, rolledBack, state.rollout(service.getId()), message,
                        nowMillis);
        return List.of(
                Mutation.newBuilder().setPutRollout(rollout).build(),
                Mutation.newBuilder().setPutService(rolledBack).build());
    }

    /**
     * Returns the service with the target revision of a rollback that was only partially applied; empty if there is no
     * such rollback.
     */
    static Optional<Service> unfinished(ClusterState state, Service service, Optional<Rollout> rollout) {
        return rollout.filter(existing -> existing.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .filter(existing -> existing.getFromRevision() == service.getRevision()
                        && existing.getToRevision() != service.getRevision())
                .map(existing -> service.toBuilder().setRevision(existing.getToRevision()).build())
                .map(rolledBack -> state.currentRevision(rolledBack)
                        .map(target -> TargetPorts.of(target).applyTo(rolledBack)).orElse(rolledBack));
    }
}
