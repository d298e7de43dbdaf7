package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context export}. */
final class ContextExport implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("NAME [FILE|-]", "Export a context to a file NAME.murecontext, FILE or standard output.", "",
                        "The file contains the private key: protect it like a password.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().requireArguments("NAME");
        if (arguments.size() > 2) {
            throw new CliUsageException("unexpected argument \"" + arguments.get(2) + "\"");
        }
        String name = arguments.getFirst();
        String json = ContextStore.of(invocation.environment()).get(name).toJson();
        String file = arguments.size() > 1 ? arguments.get(1) : name + ".murecontext";
        if (file.equals("-")) {
            invocation.out().append(json);
            return ExitCode.OK;
        }
        try {
            PrivateFile.create(Path.of(file), json);
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't write " + file + ": " + PrivateFile.reason(e));
        }
        invocation.err().append("Written file \"").append(file).append("\"\n");
        return ExitCode.OK;
    }
}
