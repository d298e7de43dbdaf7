package dev.mure.client;

import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import java.util.Optional;

/**
 * The outcome of an update.
 *
 * @param service the service at that time; its rollout has a message, and the failure if there was one
 */
public record RolloutEnd(Outcome outcome, ServiceView service) {

    /** The states in which a rollout stops making progress. */
    public enum Outcome {
        /** All tasks that needed replacing, possibly none, have been replaced. */
        COMPLETED,
        /** Paused after a failure, at a stage, or by a user. */
        PAUSED,
        /** The service runs an earlier revision again. */
        ROLLED_BACK,
        /** A rollback started and is paused. */
        ROLLBACK_PAUSED,
        /** Another revision was requested in the meantime. */
        REPLACED
    }

    /** Returns empty while the service is still updating to that revision or rolling back from it. */
    static Optional<RolloutEnd> of(ServiceView service, long revision) {
        boolean isCurrent = service.getRevision() == revision;
        // A rollout to a revision other than the current one is obsolete.
        RolloutState state = service.getRollout().getToRevision() == service.getRevision()
                ? service.getRollout().getState()
                : RolloutState.ROLLOUT_STATE_UNSPECIFIED;
        Outcome outcome = switch (state) {
            case ROLLOUT_STATE_UPDATING, UNRECOGNIZED -> isCurrent ? null : Outcome.REPLACED;
            case ROLLOUT_STATE_PAUSED -> isCurrent ? Outcome.PAUSED : Outcome.REPLACED;
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED -> isCurrent ? Outcome.COMPLETED : Outcome.REPLACED;
            case ROLLOUT_STATE_ROLLBACK_STARTED -> null;
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> Outcome.ROLLBACK_PAUSED;
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> isCurrent ? Outcome.COMPLETED : Outcome.ROLLED_BACK;
        };
        return outcome == null ? Optional.empty() : Optional.of(new RolloutEnd(outcome, service));
    }

    /** True if the service runs the requested revision. */
    public boolean completed() {
        return outcome == Outcome.COMPLETED;
    }

    /** Returns a human-readable line. */
    @Override
    public String toString() {
        if (outcome == Outcome.REPLACED) {
            return "update replaced: revision " + service.getRevision() + " was requested in the meantime";
        }
        return service.hasRollout() ? service.getRollout().getMessage() : "no task had to be replaced";
    }
}
