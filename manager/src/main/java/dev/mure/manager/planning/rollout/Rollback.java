package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes an older revision the current one again. Unlike in Docker, a rollback targets the last revision that is known
 * to work rather than simply the previous one, and leaves replicas, labels and policies unchanged.
 */
public final class Rollback {

    private Rollback() {}

    /**
     * Returns the mutations of a rollback that a user requested for this service alone.
     *
     * @param undoes true if the target is the {@link RollbackTargets#undoTarget}
     */
    public static List<Mutation> manuallyTo(ClusterState state, Service service, Revision target, boolean undoes,
            long nowMillis) {
        ClusterState withTarget = withRevision(state, target, nowMillis);
        Rollout rollout = start(withTarget, service, target,
                "manually requested rollback" + (undoes ? ", which undoes the previous one" : ""), nowMillis);
        boolean undoable = !rollout.hasVerdict()
                && state.currentRevision(service).filter(left -> left.getStable() && !left.getRejected()).isPresent();
        List<Mutation> mutations = new ArrayList<>(store(state, target));
        mutations.addAll(mutations(withTarget, service, rollout.toBuilder().setUndoable(undoable).build()));
        return mutations;
    }

    /**
     * Returns the mutations of a rollback that ends an update or a stack's deployment.
     *
     * @param target a revision that is stored first if the state lacks it
     * @param message the message for the user, in Docker's wording of UpdateStatus.Message
     */
    public static List<Mutation> to(ClusterState state, Service service, Revision target, String message,
            long nowMillis) {
        ClusterState withTarget = withRevision(state, target, nowMillis);
        List<Mutation> mutations = new ArrayList<>(store(state, target));
        mutations.addAll(mutations(withTarget, service, start(withTarget, service, target, message, nowMillis)));
        return mutations;
    }

    /** Returns the mutation that stores a revision, unless the state has it. */
    public static List<Mutation> store(ClusterState state, Revision revision) {
        return state.revision(revision.getServiceId(), revision.getNumber()).isPresent()
                ? List.of()
                : RevisionMarks.toMutations(List.of(revision));
    }

    private static ClusterState withRevision(ClusterState state, Revision revision, long nowMillis) {
        List<Mutation> put = store(state, revision);
        return put.isEmpty()
                ? state
                : Applier.applyAhead(state, Transaction.newBuilder().setClockMillis(nowMillis)
                        .setWallTime(StateTime.wallTime(state, nowMillis)).addAllMutations(put).build()).state();
    }

    /** Returns the rollback that replaces a failed update. Both count as one operation, so it keeps the start time. */
    static Rollout afterFailure(ClusterState state, Service service, Revision target, Rollout update, String reason,
            long nowMillis) {
        ClusterState withTarget = withRevision(state, target, nowMillis);
        return RolloutStart.forRollback(withTarget, service, restored(withTarget, service, target.getNumber()),
                Optional.of(update), "update rolled back " + reason, nowMillis)
                .toBuilder()
                .setStartedAt(update.getStartedAt())
                .setFailure(update.getFailure())
                .build();
    }

    private static Rollout start(ClusterState state, Service service, Revision target, String message, long nowMillis) {
        return RolloutStart.forRollback(state, service, restored(state, service, target.getNumber()),
                state.rollout(service.getId()), message, nowMillis);
    }

    /** Returns the service with a revision as its current one, and with that revision's target ports. */
    private static Service restored(ClusterState state, Service service, long revision) {
        Service rolledBack = service.toBuilder().setRevision(revision).build();
        return state.currentRevision(rolledBack).map(target -> TargetPorts.of(target).applyTo(rolledBack))
                .orElse(rolledBack);
    }

    /**
     * The rollout replaces any existing one, and its target becomes the current revision. The rollout comes first
     * because it fully describes the rollback, so a leader that finds only this mutation applied can complete the rest.
     */
    private static List<Mutation> mutations(ClusterState state, Service service, Rollout rollout) {
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutRollout(rollout).build());
        Service restored = restored(state, service, rollout.getToRevision());
        mutations.addAll(RevisionMarks.toMutations(RevisionMarks.impliedBy(state, restored, rollout)));
        mutations.add(Mutation.newBuilder().setPutService(restored).build());
        return mutations;
    }

    /**
     * Returns the service with the target revision of a rollback that was only partially applied; empty if there is no
     * such rollback.
     */
    static Optional<Service> unfinished(ClusterState state, Service service, Optional<Rollout> rollout) {
        return rollout.filter(existing -> RolloutStates.isPartialRollback(existing, service))
                .map(existing -> restored(state, service, existing.getToRevision()));
    }
}
