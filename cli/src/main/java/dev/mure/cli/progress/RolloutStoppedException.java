package dev.mure.cli.progress;

import dev.mure.cli.process.CommandException;
import java.util.List;

/** Thrown when a followed service stops short of the requested outcome. */
public final class RolloutStoppedException extends CommandException {
    private final List<String> details;

    public RolloutStoppedException(ConvergenceResult.Stopped result) {
        super(result.exitCode(), result.message());
        this.details = result.details();
    }

    /** Returns the lines to print after the message; may be empty. */
    public List<String> details() {
        return details;
    }
}
