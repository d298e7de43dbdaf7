package dev.mure.client.outcome;

import dev.mure.v1.PauseCause;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;

/** Predicates on the rollout to a service's current revision. A rollout to any other revision is stale and ignored. */
public final class CurrentRollout {
    private CurrentRollout() {}

    public static RolloutState state(ServiceView service) {
        return service.getRollout().getToRevision() == service.getRevision()
                ? service.getRollout().getState()
                : RolloutState.ROLLOUT_STATE_UNSPECIFIED;
    }

    public static boolean isInProgress(ServiceView service) {
        RolloutState state = state(service);
        return state == RolloutState.ROLLOUT_STATE_UPDATING || state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    public static boolean isPaused(ServiceView service) {
        RolloutState state = state(service);
        return state == RolloutState.ROLLOUT_STATE_PAUSED || state == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
    }

    public static boolean isRollback(ServiceView service) {
        RolloutState state = state(service);
        return state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
    }

    /** True if the pause asks a user to decide, and does not blame the release. */
    public static boolean isIntentional(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE, PAUSE_CAUSE_STEP, PAUSE_CAUSE_HOOK_FAILED,
                    PAUSE_CAUSE_NO_PRIMARY, PAUSE_CAUSE_NODE_LOST -> true;
            case PAUSE_CAUSE_UNSPECIFIED, PAUSE_CAUSE_FAILURE, PAUSE_CAUSE_NO_PROGRESS, UNRECOGNIZED -> false;
        };
    }

    /** True if a verdict on the revision's responses caused the failure, rather than a task. */
    public static boolean isVerdict(RolloutFailure failure) {
        return failure.getTaskId().isEmpty() && failure.getSlot() == 0 && !failure.getError().isEmpty();
    }
}
