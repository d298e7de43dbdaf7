package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code mure context} command group. */
public final class ContextCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage contexts: named connections to clusters.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "export", "import", "inspect", "ls", "rm", "show", "update", "use");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "create" -> new ContextCreate();
            case "export" -> new ContextExport();
            case "import" -> new ContextImport();
            case "inspect" -> new ContextInspect();
            case "ls", "list" -> new ContextList();
            case "rm", "remove" -> new ContextRemove();
            case "show" -> new ContextShow();
            case "update" -> new ContextUpdate();
            case "use" -> new ContextUse();
            default -> null;
        };
    }

    /** {@code mure context show}. */
    private static final class ContextShow implements Command {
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

    /** {@code mure context use}. */
    private static final class ContextUse implements Command {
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

    /** {@code mure context rm}. */
    private static final class ContextRemove implements Command {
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

    /** {@code mure context export}. */
    private static final class ContextExport implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs
                    .command("NAME [FILE|-]", "Export a context to a file NAME.murecontext, FILE or standard output.",
                            "",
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
}
