package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context show}. */
final class ContextShow implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("", "Print the name of the current context.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        invocation.flags().requireNoArguments();
        invocation.out().append(invocation.context()).append('\n');
        return ExitCode.OK;
    }
}
