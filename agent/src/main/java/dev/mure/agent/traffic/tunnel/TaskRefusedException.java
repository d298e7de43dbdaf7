package dev.mure.agent.traffic.tunnel;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Signals that a task did not accept a connection, although its node was reached. */
public final class TaskRefusedException extends IOException {

    private static final long serialVersionUID = 1;

    TaskRefusedException(@Nullable String message) {
        super(message);
    }

    /** True if a future has failed with this exception. */
    public static boolean isCauseOf(@Nullable Throwable failure) {
        return (failure instanceof CompletionException ? failure.getCause() : failure) instanceof TaskRefusedException;
    }
}
