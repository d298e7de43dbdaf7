package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.Fronts;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Task;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.Optional;

/**
 * Takes a rollout's failure action. Each method returns the rollback that replaces the rollout, if there is one; a
 * pause is recorded in the draft.
 */
record FailureActions(RoundContext round) {

    /** Acts on a newly counted failure, if it exceeds the tolerated ratio. */
    Optional<Rollout> onFailedTask(Task failed) {
        return actsOnFailures()
                && round.policy().exceedsFailureRatio(round.progress().failureCount(),
                        round.progress().rollout().getSlotsTotal())
                                ? rollBackOrPause(PauseCause.PAUSE_CAUSE_FAILURE,
                                        RolloutTransitions.dueToFailureOf(failed.getId()))
                                : Optional.empty();
    }

    /**
     * Acts on a verdict against the new revision. Latency only pauses, because a slow node looks the same, and so does
     * an inconclusive verdict.
     */
    Optional<Rollout> onVerdict() {
        TrafficVerdict verdict = round.progress().rollout().getVerdict();
        boolean judged =
                RolloutStates.isJudged(round.service(), round.progress().rollout())
                        || Fronts.judge(round.service(), round.progress().rollout());
        if (!Verdicts.isFailing(verdict) || !judged || !actsOnFailures()) {
            return Optional.empty();
        }
        round.progress().rollout().setFailure(Verdicts.toFailure(verdict));
        String reason = "because " + verdict.getSummary();
        return verdict.getOutcome() == TrafficVerdict.Outcome.SLOW || verdict.getInconclusive()
                ? pause(PauseCause.PAUSE_CAUSE_FAILURE, reason)
                : rollBackOrPause(PauseCause.PAUSE_CAUSE_FAILURE, reason);
    }

    /**
     * Acts on an expired progress deadline.
     *
     * @param blocker the condition that the rollout was waiting for; empty if unknown
     */
    Optional<Rollout> onMissedDeadline(String blocker) {
        return rollBackOrPause(PauseCause.PAUSE_CAUSE_NO_PROGRESS,
                RolloutTransitions.withoutProgress(round.policy().progressDeadlineMillis(), blocker));
    }

    /** Acts on a progress deadline that has expired because the budget is used up. Only a failed task blames the release. */
    Optional<Rollout> onUsedUpBudget(String blocker) {
        return round.progress().failureCount() == 0
                ? pause(PauseCause.PAUSE_CAUSE_NO_PROGRESS,
                        RolloutTransitions.withoutProgress(round.policy().progressDeadlineMillis(), blocker))
                : onMissedDeadline(blocker);
    }

    private boolean actsOnFailures() {
        return round.policy().failureAction() != FailureAction.CONTINUE
                && RolloutStates.isMonitored(round.progress().rollout().buildPartial());
    }

    /** Rolls back if the policy requires it and a target revision exists, and pauses otherwise. */
    private Optional<Rollout> rollBackOrPause(PauseCause cause, String reason) {
        Rollout.Builder rollout = round.progress().rollout();
        boolean shouldRollBack = round.policy().failureAction() == FailureAction.ROLLBACK
                && !RolloutStates.isRollback(rollout.buildPartial());
        Optional<Revision> target =
                shouldRollBack
                        ? new RollbackTargets(round.state(), round.service()).automaticTarget()
                        : Optional.empty();
        if (target.isEmpty()) {
            return pause(cause, shouldRollBack ? reason + "; there is no stable revision to roll back to" : reason);
        }
        return Optional.of(Rollback.afterFailure(round.state(), round.service(), target.get(), round.progress().build(),
                reason, round.nowMillis()));
    }

    private Optional<Rollout> pause(PauseCause cause, String reason) {
        RolloutTransitions.pause(round.progress().rollout(), cause, reason,
                StateTime.wallTime(round.state(), round.nowMillis()));
        return Optional.empty();
    }
}
