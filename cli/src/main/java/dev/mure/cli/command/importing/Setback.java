package dev.mure.cli.command.importing;

import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.ExitCode;

/** A step does not get on, although both sides answer. The message says why. */
final class Setback extends CommandFailure {

    Setback(String message) {
        super(ExitCode.FAILURE, message);
    }
}
