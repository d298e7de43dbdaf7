package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.Rotations;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Makes an older revision the current one again. Unlike in Docker, a rollback targets the last revision that is known
 * to work rather than simply the previous one, and leaves replicas, labels and policies unchanged.
 */
public final class Rollback {

    /** Orders revisions by when they last became current. */
    private static final Comparator<Revision> BY_LAST_USE = Comparator
            .comparingLong((Revision revision) -> Math.max(revision.getNumber(), revision.getRestoredAfter()))
            .thenComparingLong(Revision::getRestoredAfter);

    private Rollback() {}

    /**
     * Returns the default rollback target: the stable revision that ran last or, if there is none, the last one that all
     * slots ran at least briefly. Skips revisions that are rejected, known to fail their requests, equal to the current
     * one or no longer runnable.
     */
    public static Optional<Revision> target(ClusterState state, Service service) {
        return target(state, service, _ -> true);
    }

    /** Like {@link #target(ClusterState, Service)}, among the revisions that pass a test. */
    public static Optional<Revision> target(ClusterState state, Service service, Predicate<Revision> eligible) {
        List<Revision> candidates = state.revisionsOf(service.getId())
                .stream()
                .filter(eligible)
                .filter(revision -> !revision.getRejected() && isAlternative(state, service, revision)
                        && !isKnownToFail(state, service, revision))
                .toList();
        return candidates.stream().filter(Revision::getStable).max(BY_LAST_USE)
                .or(() -> candidates.stream().filter(Revision::hasStableAt).max(BY_LAST_USE));
    }

    /** The failure of a rotation may be due to its content, so it does not count against the revision before it. */
    private static boolean isKnownToFail(ClusterState state, Service service, Revision revision) {
        return !revision.getFailedRequests().isEmpty()
                || (ServingRecords.failureOfRelease(state, service, revision).isPresent() && state
                        .currentRevision(service)
                        .filter(current -> Rotations.isSameRelease(state, service, current, revision)).isEmpty());
    }

    /** Returns the revision that ran last among those that served requests well, and have not failed them since. */
    public static Optional<Revision> lastServedWell(ClusterState state, Service service) {
        return state.revisionsOf(service.getId()).stream()
                .filter(revision -> revision.getServedWell() && revision.getFailedRequests().isEmpty()
                        && isAlternative(state, service, revision))
                .max(BY_LAST_USE);
    }

    /**
     * Returns the target of an automatic rollback or an abort: the default target with the content that has been
     * {@linkplain Rotations rotated} since, unless the rotation itself is what is rolled back. The result may be a new
     * revision, which the state lacks.
     */
    public static Optional<Revision> automaticTarget(ClusterState state, Service service) {
        return target(state, service).map(target -> {
            Revision kept = withTask(state, target, Rotations.keep(state, service, target));
            return isAlternative(state, service, kept) ? kept : target;
        });
    }

    /**
     * Returns a revision like the given one, but with other versions of its secrets and configs. That is a retained one
     * if possible, and otherwise a new one, which the state lacks.
     */
    public static Revision withTask(ClusterState state, Revision base, TaskSpec task) {
        if (task.equals(base.getTask())) {
            return base;
        }
        Collection<Revision> revisions = state.revisionsOf(base.getServiceId());
        Revision created = base.toBuilder().setTask(task)
                .setNumber(1 + revisions.stream().mapToLong(Revision::getNumber).max().orElseThrow())
                .setTagMoved(CurrentSpec.hasTagMoved(revisions, task, base.getImageDigest()))
                .clearMeta().clearStable().clearStableAt().clearRejected().clearRestoredAfter().clearFailing()
                .clearFailedRequests().clearServedWell().clearFailureHistory().clearBindRecord().build();
        List<Revision> equal = revisions.stream().filter(revision -> CurrentSpec.equal(revision, created)).toList();
        // Returning to a rejected revision under a new number does not redeem it.
        String failure = equal.stream().max(BY_LAST_USE).map(Revision::getFailedRequests).orElse("");
        return equal.stream().filter(revision -> !revision.getRejected()).max(BY_LAST_USE)
                .orElse(created.toBuilder().setFailedRequests(failure).build());
    }

    /** Returns the target of a manual rollback that names no revision. */
    public static Optional<Revision> manualTarget(ClusterState state, Service service) {
        return undoTarget(state, service).or(() -> target(state, service));
    }

    /**
     * Returns the revision that the service's last change left, if that was a manual rollback which another one undoes,
     * as in Docker. This is the only rejected revision that a rollback reaches without its number.
     */
    public static Optional<Revision> undoTarget(ClusterState state, Service service) {
        boolean updatedSince = service.getPrevious().hasUpdatedClockMillis();
        return state.rollout(service.getId())
                .filter(rollout -> rollout.getUndoable() && rollout.getToRevision() == service.getRevision()
                        && !updatedSince)
                .flatMap(rollout -> state.revision(service.getId(), rollout.getFromRevision()))
                .filter(revision -> isAlternative(state, service, revision));
    }

    private static boolean isAlternative(ClusterState state, Service service, Revision revision) {
        return revision.getNumber() != service.getRevision()
                && state.currentRevision(service).filter(current -> CurrentSpec.equal(current, revision)).isEmpty()
                && isRunnable(state, revision);
    }

    /**
     * False if the revision refers to a removed secret, config or network, needs host access that has been disabled, or
     * has a host port that now serves domains.
     */
    public static boolean isRunnable(ClusterState state, Revision revision) {
        TaskSpec task = revision.getTask();
        return FileReference.firstMissing(state, task).isEmpty() && TaskNetworks.firstMissing(state, task).isEmpty()
                && HostAccessPolicy.allows(state, task) && DomainPorts.findConflict(state, task).isEmpty();
    }

    /**
     * Returns the mutations of a rollback that a user requested for this service alone.
     *
     * @param undoes true if the target is the {@link #undoTarget}
     */
    public static List<Mutation> manuallyTo(ClusterState state, Service service, Revision target, boolean undoes,
            long nowMillis) {
        Rollout rollout = start(state, service, target,
                "manually requested rollback" + (undoes ? ", which undoes the previous one" : ""), nowMillis);
        boolean undoable = !rollout.hasVerdict()
                && state.currentRevision(service).filter(left -> left.getStable() && !left.getRejected()).isPresent();
        return mutations(state, service, rollout.toBuilder().setUndoable(undoable).build());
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
        Rollout.Builder rollout = start(withTarget, service, target, message, nowMillis).toBuilder();
        // A service's own rollback may aim elsewhere than its stack's. What it had only begun to restore is not at
        // fault, and must not be rejected.
        state.rollout(service.getId())
                .filter(replaced -> replaced.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                        && replaced.getToRevision() == service.getRevision()
                        && replaced.getFromRevision() != target.getNumber())
                .ifPresent(replaced -> rollout.setFromRevision(replaced.getFromRevision()));
        mutations.addAll(mutations(withTarget, service, rollout.build()));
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
        return rollout.filter(existing -> existing.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .filter(existing -> existing.getFromRevision() == service.getRevision()
                        && existing.getToRevision() != service.getRevision())
                .map(existing -> restored(state, service, existing.getToRevision()));
    }
}
