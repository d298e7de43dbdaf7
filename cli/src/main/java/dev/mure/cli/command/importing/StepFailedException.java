package dev.mure.cli.command.importing;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;

/** Thrown when a step cannot make progress although both clusters are reachable. The message gives the reason. */
final class StepFailedException extends CommandException {

    StepFailedException(String message) {
        super(ExitCode.FAILURE, message);
    }
}
