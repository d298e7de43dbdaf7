package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context rm}. */
final class ContextRemove implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NAME...", "Remove contexts, with their keys.").aliases("remove")
                .flag("-f", "--force", "Remove a context even if it is in use.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.requireArguments("NAME");
        ContextStore contexts = ContextStore.of(invocation.environment());
        for (String name : names) {
            if (name.equals(ContextStore.DEFAULT)) {
                throw new CommandException(ExitCode.FAILURE, "context \"default\" can't be removed");
            }
            if (contexts.current().equals(name) && !flags.isSet("--force")) {
                throw new CommandException(ExitCode.FAILURE,
                        "context \"" + name + "\" is in use, set -f flag to force remove");
            }
            contexts.remove(name);
            invocation.out().append(name).append('\n');
        }
        return ExitCode.OK;
    }
}
