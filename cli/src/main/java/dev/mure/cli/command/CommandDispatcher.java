package dev.mure.cli.command;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;

/** Access to the whole CLI, for commands that run other commands. */
@FunctionalInterface
public interface CommandDispatcher {
    /** Runs one command inside this process. */
    ExitCode run(CliEnvironment environment, String... arguments);
}
