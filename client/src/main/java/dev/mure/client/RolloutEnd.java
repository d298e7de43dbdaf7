package dev.mure.client;

import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import java.util.Optional;

/**
 * What became of an update.
 *
 * @param service as it was then; its rollout has a message, and the failure if there was one
 */
public record RolloutEnd(Outcome outcome, ServiceView service) {

    /** The ways in which it comes to rest. */
    public enum Outcome {
        /** All tasks that had to be replaced are, which may be none. */
        COMPLETED,
        /** For a failure, at a stage, or because somebody said so. */
        PAUSED,
        /** The service runs an earlier revision again. */
        ROLLED_BACK,
        /** It was to go back, and that is paused. */
        ROLLBACK_PAUSED,
        /** Another revision was asked for in the meantime. */
        REPLACED
    }

    /** None while the service is on its way to that revision, or back from it. */
    static Optional<RolloutEnd> of(ServiceView service, long revision) {
        boolean wanted = service.getRevision() == revision;
        // A rollout to another revision than the current one is history.
        RolloutState state = service.getRollout().getToRevision() == service.getRevision()
                ? service.getRollout().getState()
                : RolloutState.ROLLOUT_STATE_UNSPECIFIED;
        Outcome outcome = switch (state) {
            case ROLLOUT_STATE_UPDATING, UNRECOGNIZED -> wanted ? null : Outcome.REPLACED;
            case ROLLOUT_STATE_PAUSED -> wanted ? Outcome.PAUSED : Outcome.REPLACED;
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED -> wanted ? Outcome.COMPLETED : Outcome.REPLACED;
            case ROLLOUT_STATE_ROLLBACK_STARTED -> null;
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> Outcome.ROLLBACK_PAUSED;
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> wanted ? Outcome.COMPLETED : Outcome.ROLLED_BACK;
        };
        return outcome == null ? Optional.empty() : Optional.of(new RolloutEnd(outcome, service));
    }

    /** Whether the service runs what was asked for. */
    public boolean completed() {
        return outcome == Outcome.COMPLETED;
    }

    /** One line for people. */
    @Override
    public String toString() {
        if (outcome == Outcome.REPLACED) {
            return "update replaced: revision " + service.getRevision() + " was asked for in the meantime";
        }
        return service.hasRollout() ? service.getRollout().getMessage() : "no task had to be replaced";
    }
}
