package dev.mure.agent.task;

import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.util.Optional;

/** What comes next for a task: first a status to report, if any, then something to do. */
record TaskAction(Optional<Report> report, Action action) {

    /** Calls of the runtime. */
    enum Action {
        /** Nothing to do until something changes. */
        WAIT,
        /** Find out what the runtime holds. */
        LOOK, PREPARE, START, STOP, REMOVE
    }

    /**
     * A status, without the container's details.
     *
     * @param ofRegistry whether the error is that the image's registry is busy or out of reach
     */
    record Report(TaskState state, String message, String error, FailureKind failure, boolean ofRegistry) {

        Report(TaskState state, String message, String error, FailureKind failure) {
            this(state, message, error, failure, false);
        }

        static Report progress(TaskState state, String message) {
            return new Report(state, message, "", FailureKind.FAILURE_KIND_NONE);
        }
    }

    static TaskAction of(Action action) {
        return new TaskAction(Optional.empty(), action);
    }

    static TaskAction of(Report report, Action action) {
        return new TaskAction(Optional.of(report), action);
    }
}
