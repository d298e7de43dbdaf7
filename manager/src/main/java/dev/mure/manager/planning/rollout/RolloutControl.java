package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Mutation;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SetRollout;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Implements the user's operations on a service's rollout. Pure: each operation returns either its mutations or the
 * reason for its rejection.
 */
public final class RolloutControl {

    /** The result of an operation. */
    public sealed interface Outcome {

        /** The operation is accepted. The list of mutations is empty if the operation is a no-op. */
        record Changed(List<Mutation> mutations) implements Outcome {
            public Changed {
                mutations = List.copyOf(mutations);
            }
        }

        /** The operation is not possible in the current state. The reason is one line for the user. */
        record Rejected(String reason) implements Outcome {}
    }

    private RolloutControl() {}

    /** Pauses the rollout. No further slot starts; slots whose old task was already asked to stop are finished. */
    public static Outcome pause(ClusterState state, Service service, long nowMillis) {
        Optional<Rollout> existing = state.rollout(service.getId());
        if (existing.filter(RolloutStates::isPaused).isPresent()) {
            return changed(existing.get(), rollout -> {
                // From now on only the user resumes the rollout, not the end of a stage's monitoring period.
                return rollout.setPauseCause(PauseCause.PAUSE_CAUSE_REQUEST);
            });
        }
        return rejectUnlessInProgress(service, existing, "paused").<Outcome>map(Outcome.Rejected::new)
                .orElseGet(() -> changed(existing.get(),
                        rollout -> {
                            RolloutTransitions.pause(rollout, PauseCause.PAUSE_CAUSE_REQUEST, "by request",
                                    StateTime.wallTime(state, nowMillis));
                            return rollout;
                        }));
    }

    /**
     * Resumes the rollout up to the next stage. After a failure the counters are reset, and failed slots are retried
     * immediately.
     */
    public static Outcome resume(ClusterState state, Service service, long nowMillis) {
        return resumePaused(state, service, nowMillis, rollout -> rollout, "resumed");
    }

    /** Starts the given number of further slots, then pauses. Also allowed while the rollout is in progress. */
    public static Outcome step(ClusterState state, Service service, int slots, long nowMillis) {
        UnaryOperator<Rollout.Builder> steps =
                rollout -> rollout.setStepUntilSlots(new RolloutDraft(rollout.buildPartial()).started() + slots);
        return state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent()
                ? changed(state.rollout(service.getId()).get(), steps)
                : resumePaused(state, service, nowMillis, steps, "stepped");
    }

    /**
     * Resumes the rollout and skips all remaining stages. Overrules a verdict against the new revision, and ends a
     * traffic watch that has delayed or outlasted the update.
     */
    public static Outcome promote(ClusterState state, Service service, long nowMillis) {
        Optional<Rollout> completed = state.rollout(service.getId()).filter(
                rollout -> TrafficWatches.continuesAfterCompletion(rollout)
                        || TrafficWatches.hasLateVerdict(service, rollout)
                        || (rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED
                                && ServingRecords.currentFailure(state, service).isPresent()));
        if (completed.isPresent()) {
            return accept(state, service, completed.get());
        }
        Optional<TrafficVerdict> overruled =
                state.rollout(service.getId()).filter(RolloutControl::isPausedByVerdict).map(Rollout::getVerdict);
        UnaryOperator<Rollout.Builder> promoted = rollout -> {
            overruled.ifPresent(
                    verdict -> rollout.setVerdict(Verdicts.overruled(verdict)).getPolicyBuilder().setNoJudge(true));
            if (TrafficWatches.holdUntilMillis(service, rollout).isPresent()) {
                rollout.clearWatch().getPolicyBuilder().setNoJudge(true);
            }
            return rollout.setPromoted(true).clearStepUntilSlots().clearCanaryUntilClockMillis();
        };
        return state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent()
                ? changed(state.rollout(service.getId()).get(), promoted)
                : resumePaused(state, service, nowMillis, promoted, "promoted");
    }

    /** Accepts the revision of a completed update, whatever its responses are. */
    private static Outcome accept(ClusterState state, Service service, Rollout completed) {
        Rollout.Builder accepted = TrafficWatches.end(completed.toBuilder());
        accepted.getPolicyBuilder().setNoJudge(true);
        if (Verdicts.isFailing(completed.getVerdict())) {
            accepted.setVerdict(Verdicts.overruled(completed.getVerdict()));
        }
        List<Mutation> mutations = new ArrayList<>(List.of(Mutation.newBuilder().setPutRollout(accepted).build()));
        mutations.addAll(clearRejection(state, service));
        return new Outcome.Changed(mutations);
    }

    private static List<Mutation> clearRejection(ClusterState state, Service service) {
        return state.currentRevision(service)
                .map(revision -> RevisionMarks.toMutations(RevisionMarks.setRejected(state, revision, false)))
                .orElse(List.of());
    }

    /** True if the update is paused and cannot continue without a new verdict or a promotion. */
    public static boolean isPausedByVerdict(Rollout rollout) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_PAUSED && rollout.hasFailure()
                && Verdicts.isFailing(rollout.getVerdict());
    }

    /** Rolls back to the default target. */
    public static Outcome abort(ClusterState state, Service service, long nowMillis) {
        Optional<Rollout> existing = state.rollout(service.getId());
        if (existing.filter(RolloutStates::isRollback).isPresent()) {
            return new Outcome.Rejected("service " + service.getName() + " is already rolling back to revision "
                    + existing.get().getToRevision() + ": pause it, or update the service");
        }
        if (existing.filter(RolloutStates::isUnfinished)
                .isEmpty()) {
            return new Outcome.Rejected("service " + service.getName()
                    + " has no update in progress: to roll back a finished one, use `service rollback`");
        }
        Optional<Revision> target = new RollbackTargets(state, service).automaticTarget();
        return target.<Outcome>map(stable -> new Outcome.Changed(Rollback.to(state, service, stable,
                "update aborted by request, rolling back to revision " + stable.getNumber(), nowMillis)))
                .orElseGet(() -> new Outcome.Rejected("service " + service.getName()
                        + " has no stable revision to roll back to: pause it, or update it to an image that works"));
    }

    /** Changes the policy of the active rollout. The caller must have validated the values. */
    public static Outcome set(ClusterState state, Service service, SetRollout changes) {
        Optional<Rollout> existing = state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished);
        return existing.<Outcome>map(rollout -> changed(rollout,
                next -> applyPolicy(changed(rollout.getPolicy(), changes), service, next)))
                .orElseGet(() -> new Outcome.Rejected("service " + service.getName()
                        + " has no rollout in progress: change its policy with `service update`"));
    }

    /** Sets the policy, and adjusts a running monitoring period to the new duration. */
    private static Rollout.Builder applyPolicy(UpdateConfig policy, Service service, Rollout.Builder rollout) {
        if (rollout.getWatchUntilClockMillis() > 0) {
            int slots = rollout.getSlotsTotal();
            long monitorStart = rollout.getWatchUntilClockMillis()
                    - UpdatePolicy.of(service, rollout.getPolicy(), slots).finalMonitorMillis();
            rollout.setWatchUntilClockMillis(
                    monitorStart + UpdatePolicy.of(service, policy, slots).finalMonitorMillis());
        }
        return rollout.setPolicy(policy);
    }

    private static UpdateConfig changed(UpdateConfig policy, SetRollout changes) {
        UpdateConfig.Builder next = policy.toBuilder();
        if (changes.hasParallelism()) {
            next.setParallelism(changes.getParallelism());
        }
        if (changes.hasDelay()) {
            next.setDelay(changes.getDelay());
        }
        if (changes.hasMonitor()) {
            next.setMonitor(changes.getMonitor());
        }
        if (changes.hasMaxFailureRatio()) {
            next.setMaxFailureRatio(changes.getMaxFailureRatio());
        }
        if (changes.getFailureAction() != UpdateConfig.FailureAction.FAILURE_ACTION_UNSPECIFIED) {
            next.setFailureAction(changes.getFailureAction());
        }
        if (changes.hasMinHealthy()) {
            next.setMinHealthy(changes.getMinHealthy());
        }
        if (changes.hasStartDeadline()) {
            next.setStartDeadline(changes.getStartDeadline());
        }
        if (changes.hasProgressDeadline()) {
            next.setProgressDeadline(changes.getProgressDeadline());
        }
        return next.build();
    }

    private static Outcome resumePaused(ClusterState state, Service service, long nowMillis,
            UnaryOperator<Rollout.Builder> adjust, String verb) {
        Optional<Rollout> existing = state.rollout(service.getId());
        if (existing.filter(RolloutStates::isPaused).isEmpty()) {
            return new Outcome.Rejected("service " + service.getName() + " has no paused rollout that could be " + verb
                    + existing.map(rollout -> ": its status is \"" + rollout.getMessage() + "\"").orElse(""));
        }
        Rollout paused = existing.get();
        boolean failed = paused.getSlotsList().stream().anyMatch(slot -> !slot.getFailedTaskId().isEmpty());
        boolean resetFailures = failed || isPausedByVerdict(paused) || switch (paused.getPauseCause()) {
            case PAUSE_CAUSE_FAILURE, PAUSE_CAUSE_NO_PROGRESS -> true;
            default -> false;
        };
        List<SlotTransition> transitions = SlotTransition.allOf(state, service);
        RolloutDraft progress = new RolloutDraft(paused);
        Rollout resumed = resetFailures
                ? RolloutStart.resumeAndReset(state, service, paused, nowMillis)
                : RolloutStart.resume(paused.toBuilder(),
                        UpdatePolicy.of(service, paused.getPolicy(), transitions.size()), nowMillis).build();
        Rollout.Builder next = resumed.toBuilder();
        if (RolloutStates.isOnHold(paused)) {
            UpdateHolds.accept(paused, next);
        } else {
            SlotStages.pass(next,
                    StageScaling.hasLostStage(state, paused) ? slotsOfNextStage(paused) : progress.started());
        }
        ShareStages.onResume(paused, next);
        if (resetFailures) {
            TrafficWatches.restart(next);
        }
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutRollout(adjust.apply(next)).build());
        if (Verdicts.isFailing(paused.getVerdict()) && !RolloutStates.isRollback(paused)) {
            // The verdict is overruled, or the revision is judged again.
            mutations.addAll(clearRejection(state, service));
        }
        if (resetFailures) {
            transitions.stream()
                    .filter(transition -> progress.started(transition.number()) && transition.waitsForRestart())
                    .flatMap(transition -> transition.successor().stream())
                    .map(RolloutControl::removeTask)
                    .forEach(mutations::add);
        }
        return new Outcome.Changed(mutations);
    }

    /** A stage whose tasks scaling has removed is passed by its size, or the rollout would pause there again. */
    private static int slotsOfNextStage(Rollout rollout) {
        return Stage.upcoming(rollout, rollout.getPolicy(), rollout.getSlotsTotal()).stream()
                .filter(stage -> stage.cause() != PauseCause.PAUSE_CAUSE_STEP).findFirst().map(Stage::slots).orElse(0);
    }

    /** Removes a task that waits for its restart, because the task was prepared before the user fixed the failure. */
    private static Mutation removeTask(Task task) {
        return StopGate.atOnce(StopCause.STOP_CAUSE_REDUNDANT, task, TaskState.TASK_STATE_REMOVE).toMutation();
    }

    private static Optional<String> rejectUnlessInProgress(Service service, Optional<Rollout> existing, String verb) {
        return existing.filter(RolloutStates::isInProgress).isPresent()
                ? Optional.empty()
                : Optional.of("service " + service.getName() + " has no rollout in progress that could be " + verb);
    }

    private static Outcome changed(Rollout rollout, UnaryOperator<Rollout.Builder> change) {
        Rollout next = change.apply(rollout.toBuilder()).build();
        return new Outcome.Changed(next.equals(rollout)
                ? List.of()
                : List.of(Mutation.newBuilder().setPutRollout(next).build()));
    }
}
