package dev.mure.cli.command;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;

/** The whole command line, for commands that run others. */
@FunctionalInterface
public interface CommandDispatcher {
    /** Runs one command inside this process. */
    ExitCode run(CliEnvironment environment, String... arguments);
}
