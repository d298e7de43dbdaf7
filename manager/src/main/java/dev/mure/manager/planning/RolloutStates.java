package dev.mure.manager.planning;

import com.google.protobuf.Timestamp;
import dev.mure.v1.Rollout;
import java.util.Optional;

/** Questions about where a rollout stands. */
public final class RolloutStates {

    private RolloutStates() {}

    /** It goes on by itself. */
    public static boolean underWay(Rollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> true;
            default -> false;
        };
    }

    /** It waits until somebody resumes, replaces or aborts it. */
    public static boolean paused(Rollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_PAUSED, ROLLOUT_STATE_ROLLBACK_PAUSED -> true;
            default -> false;
        };
    }

    /** Since when it is paused; empty if it is not. Where an older leader paused it, when it last changed. */
    public static Optional<Timestamp> pausedAt(Rollout rollout) {
        return paused(rollout)
                ? Optional.of(rollout.hasPausedAt() ? rollout.getPausedAt() : rollout.getMeta().getUpdatedAt())
                : Optional.empty();
    }

    /** It leads back to an older revision. */
    public static boolean rollback(Rollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }
}
