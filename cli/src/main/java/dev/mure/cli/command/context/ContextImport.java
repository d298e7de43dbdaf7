package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context import}. */
final class ContextImport implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("NAME FILE|-", "Import a context from a file written by 'mure context export'.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().requireArguments("NAME and FILE");
        if (arguments.size() != 2) {
            throw new CliUsageException("import takes NAME and FILE ('-' for standard input)");
        }
        String name = arguments.get(0);
        String file = arguments.get(1);
        ClusterContext context;
        try {
            context = ClusterContext.parse(read(file, invocation.in())).withName(name);
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't read " + file + ": " + PrivateFile.reason(e));
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE, file + " can't be imported: " + e.getMessage());
        }
        Endpoints.of(context);
        ContextStore.of(invocation.environment()).create(context);
        invocation.out().append(name).append('\n');
        invocation.err().append("Successfully imported context \"").append(name).append("\"\n");
        return ExitCode.OK;
    }

    private static String read(String file, InputStream in) throws IOException {
        return file.equals("-") ? TextFile.read(in, TextFile.MAX_BYTES) : TextFile.read(Path.of(file));
    }
}
