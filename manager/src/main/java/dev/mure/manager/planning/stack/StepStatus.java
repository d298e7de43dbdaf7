package dev.mure.manager.planning.stack;

import dev.mure.v1.RolloutFailure;
import java.util.Optional;

/**
 * How far a service is with what its stack wants of it.
 *
 * @param words what it waits for or why it failed; empty otherwise
 * @param failure with what the task wrote; empty unless one failed
 */
public record StepStatus(Kind kind, String words, Optional<RolloutFailure> failure) {

    /** How far it is. */
    public enum Kind {
        UNDER_WAY,
        /** Until somebody resumes its update. */
        PAUSED,
        /** It ends again and again, perhaps only for want of another service that is still to come. */
        CRASHING, GOOD, FAILED
    }

    static final StepStatus GOOD = new StepStatus(Kind.GOOD, "");

    public StepStatus(Kind kind, String words) {
        this(kind, words, Optional.empty());
    }
}
