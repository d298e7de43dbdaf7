package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.ExitCode;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context use}. */
final class ContextUse implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("NAME", "Set the current context; 'default' for this machine.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String name = invocation.flags().onlyArgument("NAME");
        ContextStore.of(invocation.environment()).use(name);
        invocation.out().append(name).append('\n');
        for (String variable : new String[]{"MURE_HOST", "MURE_CONTEXT"}) {
            if (invocation.environment().variable(variable) != null) {
                invocation.err().append("Warning: ").append(variable)
                        .append(" environment variable overrides the active context. To use \"").append(name)
                        .append("\", either set the global --context flag, or unset ").append(variable)
                        .append(" environment variable.\n");
                break;
            }
        }
        invocation.err().append("Current context is now \"").append(name).append("\"\n");
        return ExitCode.OK;
    }
}
