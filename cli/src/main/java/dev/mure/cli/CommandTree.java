package dev.mure.cli;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.access.ExecCommand;
import dev.mure.cli.command.access.ForwardCommand;
import dev.mure.cli.command.access.RunOneOffCommand;
import dev.mure.cli.command.completion.CompletionCommand;
import dev.mure.cli.command.context.ContextCommands;
import dev.mure.cli.command.doctor.DoctorCommand;
import dev.mure.cli.command.domain.DomainCommands;
import dev.mure.cli.command.events.EventsCommand;
import dev.mure.cli.command.explain.ExplainCommand;
import dev.mure.cli.command.file.FileCommands;
import dev.mure.cli.command.file.FileNoun;
import dev.mure.cli.command.image.ImageCommands;
import dev.mure.cli.command.importing.ImportCommand;
import dev.mure.cli.command.lab.DemoCommand;
import dev.mure.cli.command.lab.LabCommands;
import dev.mure.cli.command.manual.HelpCommand;
import dev.mure.cli.command.manual.ReferenceCommand;
import dev.mure.cli.command.network.NetworkCommands;
import dev.mure.cli.command.node.NodeCommands;
import dev.mure.cli.command.notify.NotifyCommands;
import dev.mure.cli.command.rollout.RolloutCommands;
import dev.mure.cli.command.service.ServiceCommands;
import dev.mure.cli.command.stack.StackCommands;
import dev.mure.cli.command.swarm.SwarmCommands;
import dev.mure.cli.command.top.TopCommand;
import dev.mure.cli.command.ui.UiCommand;
import dev.mure.cli.command.version.VersionCommand;
import dev.mure.cli.command.volume.VolumeCommands;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Installation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * The tree of all commands. Only the branch that the arguments name is built, because building the whole model takes
 * longer than most commands run. Help and completion build more.
 */
final class CommandTree {
    static final String NAME = "mure";

    private static final List<String> NOUNS =
            List.of("service", "stack", "rollout", "exec", "run", "forward", "secret", "config", "domain", "network",
                    "volume",
                    "image",
                    "node",
                    "swarm",
                    "context",
                    "explain", "events", "notify", "top", "ui", "doctor", "import",
                    "manager",
                    "agent",
                    "demo", "lab",
                    "completion",
                    "version",
                    "help");
    /** The root flags that take a value. */
    private static final List<String> FLAGS_WITH_VALUE = List.of("--host", "-H", "--context", "-c");
    private static final int HELP_WIDTH = 80;

    private final CommandLine root;
    /** The command that the arguments name; null if they name none. */
    private @Nullable Command command;

    private CommandTree() {
        CommandSpec spec = CommandSpec.create().name(NAME);
        spec.addOption(OptionSpec.builder("-H", "--host").type(List.class).auxiliaryTypes(String.class).arity("1")
                .paramLabel("ADDRESS")
                .description(
                        "Manager to connect to: unix://PATH, ssh://USER@HOST or tcp://HOST:PORT. Multiple addresses,"
                                + " repeated or comma-separated, are tried in order. Default: $MURE_HOST, else the"
                                + " current context, else the socket in the data directory.")
                .build());
        spec.addOption(OptionSpec.builder("-c", "--context").type(String.class).arity("1").paramLabel("NAME")
                .description(
                        "Context to use ('mure context ls'). Default: $MURE_CONTEXT, else the one set by 'mure"
                                + " context use'.")
                .build());
        spec.addOption(OptionSpec.builder("-h", "--help").type(boolean.class).arity("0").description("Print this help.")
                .build());
        spec.addOption(OptionSpec.builder("-v", "--version").type(boolean.class).arity("0")
                .description("Print the version.").build());
        UsageMessageSpec usage = spec.usageMessage();
        usage.description("Mure runs containers on a cluster of machines and keeps them current with rolling updates.");
        usage.customSynopsis("[--host ADDRESS | --context NAME] COMMAND");
        usage.footer("",
                "See 'mure COMMAND --help' for more on a command. If something is not running, 'mure explain' shows"
                        + " why.",
                "See 'mure help topics' for the manual, and 'mure help on-call' in an emergency.");
        root = CommandLineSettings.apply(new CommandLine(spec));
    }

    /** Builds the branch that the arguments name; all verbs of the noun if they name no verb. */
    static CommandTree forArguments(List<String> arguments) {
        CommandTree tree = new CommandTree();
        int noun = nextNameIndex(arguments, 0);
        String name = noun < arguments.size() ? arguments.get(noun) : "";
        CommandGroup group = group(name);
        if (group != null) {
            int verb = nextNameIndex(arguments, noun + 1);
            tree.add(name, group, verb < arguments.size() ? arguments.get(verb) : "");
        } else {
            tree.command = standaloneCommand(name);
            if (tree.command != null) {
                add(tree.root, name, tree.command.spec());
            } else {
                tree.addNouns();
            }
        }
        CommandLineSettings.finish(tree.root, NAME);
        return tree;
    }

    /** Builds the tree of all user-visible commands. */
    static CommandLine complete() {
        CommandTree tree = new CommandTree();
        for (String noun : NOUNS) {
            CommandGroup group = group(noun);
            Command standalone = standaloneCommand(noun);
            if (group != null) {
                tree.add(noun, group, "");
            } else if (standalone != null) {
                add(tree.root, noun, standalone.spec());
            } else {
                tree.addDaemon(noun, Installation.current());
            }
        }
        CommandLineSettings.finish(tree.root, NAME);
        return tree.root;
    }

    /** Returns the two most common commands whose last word is the given one, for example {@code mure service logs}. */
    static List<String> commandsNamed(String word) {
        List<String> commands = new ArrayList<>();
        for (String noun : NOUNS) {
            CommandGroup group = group(noun);
            if (noun.equals(word)) {
                commands.addFirst(NAME + ' ' + noun);
            } else if (group != null && !noun.equals("lab") && group.verb(word) != null) {
                commands.add(NAME + ' ' + noun + ' ' + word);
            }
        }
        return commands.stream().limit(2).toList();
    }

    CommandLine root() {
        return root;
    }

    @Nullable Command command() {
        return command;
    }

    private static @Nullable CommandGroup group(String noun) {
        return switch (noun) {
            case "service" -> new ServiceCommands();
            case "stack" -> new StackCommands();
            case "rollout" -> new RolloutCommands();
            case "secret" -> new FileCommands(FileNoun.SECRET);
            case "config" -> new FileCommands(FileNoun.CONFIG);
            case "node" -> new NodeCommands();
            case "network" -> new NetworkCommands();
            case "domain" -> new DomainCommands();
            case "notify" -> new NotifyCommands();
            case "volume" -> new VolumeCommands();
            case "image" -> new ImageCommands();
            case "swarm" -> new SwarmCommands();
            case "lab" -> new LabCommands(CommandTree::run);
            case "context" -> new ContextCommands();
            default -> null;
        };
    }

    private static @Nullable Command standaloneCommand(String name) {
        return switch (name) {
            case "doctor" -> new DoctorCommand();
            case "import" -> new ImportCommand();
            case "exec" -> new ExecCommand();
            case "run" -> new RunOneOffCommand();
            case "forward" -> new ForwardCommand();
            case "demo" -> new DemoCommand(CommandTree::run);
            case "completion" -> new CompletionCommand(CommandTree::complete, words -> forArguments(words).root);
            case "explain" -> new ExplainCommand();
            case "events" -> new EventsCommand();
            case "top" -> new TopCommand();
            case "ui" -> new UiCommand();
            case "version" -> new VersionCommand();
            case "help" -> new HelpCommand(NOUNS, CommandTree::run, Installation.current());
            case "reference" -> new ReferenceCommand(CommandTree::complete);
            default -> null;
        };
    }

    private static ExitCode run(CliEnvironment environment, String... arguments) {
        return new Mure(environment).run(arguments);
    }

    /**
     * @param installation the installation from which the command's flags are loaded; if empty, the command is only
     *     listed
     */
    private void addDaemon(String name, Optional<Installation> installation) {
        DaemonCommand daemon = Objects.requireNonNull(DaemonCommand.named(name), name);
        if (installation.isPresent()) {
            root.addSubcommand(name, daemon.loadModel(installation.get()));
        } else {
            add(root, name, daemon.stub());
        }
    }

    private void add(String noun, CommandGroup group, String verbName) {
        CommandSpec spec = CommandSpec.create();
        spec.addOption(OptionSpec.builder("-h", "--help").type(boolean.class).arity("0").description("Print this help.")
                .build());
        spec.usageMessage().description(group.description()).customSynopsis("COMMAND").footer("",
                "See 'mure " + noun + " COMMAND --help' for more on a command.");
        CommandLine line = CommandLineSettings.apply(new CommandLine(spec));
        command = group.verb(verbName);
        if (command != null) {
            add(line, verbName, command.spec());
        } else {
            for (String verb : group.verbs()) {
                Command listed = group.verb(verb);
                if (listed != null) {
                    add(line, verb, listed.spec());
                }
            }
        }
        root.addSubcommand(noun, line);
    }

    private void addNouns() {
        for (String noun : NOUNS) {
            CommandGroup group = group(noun);
            Command standalone = standaloneCommand(noun);
            if (group != null) {
                root.addSubcommand(noun, new CommandLine(FlagSpecs.command("COMMAND", group.description()).build()));
            } else if (standalone != null) {
                add(root, noun, standalone.spec());
            } else {
                addDaemon(noun, Optional.empty());
            }
        }
    }

    private static void add(CommandLine parent, String name, CommandSpec spec) {
        boolean stopAtPositional = spec.parser().stopAtPositional();
        CommandLine line = CommandLineSettings.apply(new CommandLine(spec));
        spec.parser().stopAtPositional(stopAtPositional);
        parent.addSubcommand(name, line);
    }

    /** Returns the index of the next argument that is neither a root flag nor the value of one. */
    private static int nextNameIndex(List<String> arguments, int from) {
        int index = from;
        while (index < arguments.size() && arguments.get(index).startsWith("-")) {
            index += FLAGS_WITH_VALUE.contains(arguments.get(index)) ? 2 : 1;
        }
        return index;
    }

    /** Configures picocli, which only parses arguments and prints help; Mure handles everything else. */
    private static final class CommandLineSettings {
        private CommandLineSettings() {}

        static CommandLine apply(CommandLine line) {
            line.setExpandAtFiles(false);
            line.setInterpolateVariables(false);
            line.setOverwrittenOptionsAllowed(true);
            // The argument after a flag is always its value, even if it resembles a flag or a command: --args "-d
            // /data", --context node.
            line.setAllowOptionsAsOptionParameters(true);
            line.setAllowSubcommandsAsOptionParameters(true);
            line.setUsageHelpWidth(HELP_WIDTH);
            line.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
            line.setHelpFactory(HelpText::new);
            return line;
        }

        /** Prefixes the synopsis of each command with its full name. */
        static void finish(CommandLine line, String name) {
            UsageMessageSpec usage = line.getCommandSpec().usageMessage();
            usage.customSynopsis(name + " " + String.join("", usage.customSynopsis()));
            usage.commandListHeading("%nCommands:%n");
            usage.optionListHeading("%nOptions:%n");
            for (var entry : line.getSubcommands().entrySet()) {
                if (!List.of(entry.getValue().getCommandSpec().aliases()).contains(entry.getKey())) {
                    finish(entry.getValue(), name + " " + entry.getKey());
                }
            }
        }
    }
}
