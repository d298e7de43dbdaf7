package dev.mure.manager.planning.stack.steps;

import dev.mure.v1.RolloutFailure;
import java.util.Optional;

/**
 * The progress of one service in a stack rollout.
 *
 * @param message the reason why the service is waiting or has failed; empty otherwise
 * @param failure the failure report with the task's last output; empty unless a task failed
 * @param aborted true if the step has failed only because a user has rolled its service back
 */
public record StepStatus(Kind kind, String message, Optional<RolloutFailure> failure, boolean aborted) {

    /** The state of the step. */
    public enum Kind {
        IN_PROGRESS,
        /** The service's update is paused until a user resumes it. */
        PAUSED,
        /** The service is in a crash loop, possibly only because it needs another service that is not deployed yet. */
        CRASHING, HEALTHY, FAILED
    }

    static final StepStatus HEALTHY = new StepStatus(Kind.HEALTHY, "");

    public StepStatus(Kind kind, String message) {
        this(kind, message, Optional.empty());
    }

    public StepStatus(Kind kind, String message, Optional<RolloutFailure> failure) {
        this(kind, message, failure, false);
    }

    static StepStatus aborted(String message) {
        return new StepStatus(Kind.FAILED, message, Optional.empty(), true);
    }
}
