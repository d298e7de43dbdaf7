package dev.mure.cli.process;

/**
 * Ends a command with a one-line message for the user and an exit code. It is an expected outcome, not a bug, so it has
 * no stack trace.
 */
public class CommandException extends RuntimeException {
    private final ExitCode exitCode;

    public CommandException(ExitCode exitCode, String message) {
        super(message, null, false, false);
        this.exitCode = exitCode;
    }

    /** Returns the message for the user; never null. */
    @Override
    public String getMessage() {
        String message = super.getMessage();
        return message == null ? "" : message;
    }

    public ExitCode exitCode() {
        return exitCode;
    }
}
