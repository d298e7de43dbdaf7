package dev.mure.cli.process;

/** Thrown when the command line is invalid, before any request is sent. */
public class CliUsageException extends CommandException {
    public CliUsageException(String message) {
        super(ExitCode.WRONG_USAGE, message);
    }
}
