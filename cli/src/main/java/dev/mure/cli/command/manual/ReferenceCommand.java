package dev.mure.cli.command.manual;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.stack.ExtensionTable;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure reference}, for developers and packagers of Mure. Hidden from all command lists. */
public final class ReferenceCommand implements Command {
    private final Supplier<CommandLine> allCommands;

    public ReferenceCommand(Supplier<CommandLine> allCommands) {
        this.allCommands = allCommands;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] DIR", "Write the reference of all commands into a directory.")
                .flag("--man", "Write man pages instead of Markdown.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String name = invocation.flags().onlyArgument("DIR");
        CommandDescription root = new CommandDescription(allCommands.get());
        Map<String, String> pages = invocation.flags().isSet("--man")
                ? ManPage.of(root)
                : ReferencePages.of(root, ExtensionTable.all(invocation.environment()));
        try {
            Path directory = Files.createDirectories(Path.of(name));
            for (var page : pages.entrySet()) {
                Files.writeString(directory.resolve(page.getKey()), page.getValue());
            }
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't write to " + name + ": " + PrivateFile.reason(e));
        }
        return ExitCode.OK;
    }
}
