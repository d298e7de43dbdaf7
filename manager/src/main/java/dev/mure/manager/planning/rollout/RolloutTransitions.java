package dev.mure.manager.planning.rollout;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;

/**
 * Pauses or completes a rollout. The messages use Docker's wording, except that a rollback is called a rollback where
 * Docker calls it an update.
 */
final class RolloutTransitions {

    private RolloutTransitions() {}

    static void pause(Rollout.Builder rollout, PauseCause cause, String reason, Timestamp now) {
        boolean rollback = isRollback(rollout);
        rollout.setState(rollback
                ? RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                : RolloutState.ROLLOUT_STATE_PAUSED)
                .setMessage((rollback ? "rollback" : "update") + " paused " + reason)
                .setPauseCause(cause)
                .setPausedAt(now)
                .clearProgressDeadlineClockMillis()
                .clearCanaryUntilClockMillis();
    }

    static void complete(Rollout.Builder rollout, ClusterState state, long nowMillis) {
        boolean rollback = isRollback(rollout);
        rollout.setState(rollback
                ? RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                : RolloutState.ROLLOUT_STATE_COMPLETED)
                .setMessage(rollback ? "rollback completed" : "update completed")
                .setCompletedAt(StateTime.wallTime(state, nowMillis))
                .clearProgressDeadlineClockMillis()
                .clearShareSinceClockMillis()
                .clearCanaryUntilClockMillis();
    }

    static String dueToFailureOf(String taskId) {
        return "due to failure or early termination of task " + taskId;
    }

    static String withoutProgress(long millis, String reason) {
        return "without progress for " + GoDuration.formatMillis(millis) + (reason.isEmpty() ? "" : ": " + reason);
    }

    private static boolean isRollback(Rollout.Builder rollout) {
        return RolloutStates.isRollback(rollout.buildPartial());
    }
}
