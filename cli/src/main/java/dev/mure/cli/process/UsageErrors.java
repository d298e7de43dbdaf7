package dev.mure.cli.process;

/** Thrown when the command line is invalid, before any request is sent. */
public final class UsageErrors extends CommandException {
    public UsageErrors(String message) {
        super(ExitCode.WRONG_USAGE, message);
    }
}
