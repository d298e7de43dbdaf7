package dev.mure.cli.command.importing;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;

/** A step does not get on, although both sides answer. The message says why. */
final class StepFailedException extends CommandException {

    StepFailedException(String message) {
        super(ExitCode.FAILURE, message);
    }
}
