package dev.mure.cli.command;

import dev.mure.cli.process.ExitCode;
import picocli.CommandLine.Model.CommandSpec;

/** One CLI command. Instantiated only when it is invoked or listed in help. */
public interface Command {

    /**
     * Returns the flags and the help. Built by hand, because reading annotations would cost more than the rest of the
     * startup.
     */
    CommandSpec spec();

    /** Runs the command. Failures are thrown as {@link dev.mure.cli.process.CommandException}. */
    ExitCode run(Invocation invocation);
}
