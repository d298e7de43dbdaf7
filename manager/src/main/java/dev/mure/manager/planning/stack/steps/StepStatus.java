package dev.mure.manager.planning.stack.steps;

import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutWait.Gate;
import java.util.Optional;

/**
 * The progress of one service in a stack rollout.
 *
 * @param gate the kind of condition that the message names
 * @param message the reason why the service is waiting or has failed; empty otherwise
 * @param failure the failure report with the task's last output; empty unless a task failed
 * @param aborted true if the step has failed only because a user has rolled its service back
 */
public record StepStatus(Kind kind, Gate gate, String message, Optional<RolloutFailure> failure, boolean aborted) {

    /** The state of the step. */
    public enum Kind {
        IN_PROGRESS,
        /** The service's update is paused until a user resumes it. */
        PAUSED,
        /** The service is in a crash loop, possibly only because it needs another service that is not deployed yet. */
        CRASHING, HEALTHY, FAILED
    }

    static final StepStatus HEALTHY = of(Kind.HEALTHY, Gate.GATE_UNSPECIFIED, "");
    /** The service's tasks are being created, replaced or removed, and nothing holds them up. */
    static final StepStatus ADVANCING = waiting(Gate.GATE_UNSPECIFIED, "");

    static StepStatus of(Kind kind, Gate gate, String message) {
        return new StepStatus(kind, gate, message, Optional.empty(), false);
    }

    static StepStatus waiting(Gate gate, String message) {
        return of(Kind.IN_PROGRESS, gate, message);
    }

    public static StepStatus failed(String message) {
        return failed(message, Optional.empty());
    }

    static StepStatus failed(String message, Optional<RolloutFailure> failure) {
        return new StepStatus(Kind.FAILED, Gate.GIVEN_UP, message, failure, false);
    }

    static StepStatus aborted(String message) {
        return new StepStatus(Kind.FAILED, Gate.GIVEN_UP, message, Optional.empty(), true);
    }
}
