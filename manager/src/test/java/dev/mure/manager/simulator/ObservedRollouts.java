package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackRollout;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig;

/** Reads what {@code rollout status} and {@code stack ls} show, for the oracles. */
final class ObservedRollouts {
    private ObservedRollouts() {}

    static boolean isInProgress(Rollout rollout) {
        return isInProgress(rollout.getState());
    }

    private static boolean isInProgress(RolloutState state) {
        return state == RolloutState.ROLLOUT_STATE_UPDATING || state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    static boolean isPaused(Rollout rollout) {
        return rollout.getState().name().endsWith("PAUSED");
    }

    static boolean isRollback(Rollout rollout) {
        return rollout.getState().name().contains("ROLLBACK");
    }

    static boolean isRollback(StackRollout deployment) {
        return deployment.getState().name().contains("ROLLBACK");
    }

    static boolean isUnfinishedUpdate(Rollout rollout) {
        return !isRollback(rollout) && (isInProgress(rollout) || isPaused(rollout));
    }

    static boolean hasSharesAhead(Rollout rollout) {
        return rollout.getPassedShares() < rollout.getPolicy().getSharesCount() && !rollout.getPromoted()
                && isUnfinishedUpdate(rollout);
    }

    static boolean isJudgedBad(Rollout rollout) {
        TrafficVerdict.Outcome outcome = rollout.getVerdict().getOutcome();
        return outcome == TrafficVerdict.Outcome.ERRORS || outcome == TrafficVerdict.Outcome.SLOW;
    }

    /** True while a stack is being deployed, rolled back or removed. */
    static boolean isAnyStackChanging(ClusterState state) {
        for (NamedObject object : state.objects(NamedObject.KindCase.STACK)) {
            if (object.getStack().getRemoved() || isInProgress(object.getStack().getRollout().getState())) {
                return true;
            }
        }
        return false;
    }

    static long monitorMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getMonitor()), 5_000);
    }

    static long startDeadlineMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getStartDeadline()), 5 * 60_000);
    }

    static long progressDeadlineMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getProgressDeadline()), 10 * 60_000);
    }

    private static long orDefault(long millis, long fallback) {
        return millis > 0 ? millis : fallback;
    }
}
