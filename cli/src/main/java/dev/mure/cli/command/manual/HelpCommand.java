package dev.mure.cli.command.manual;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandDispatcher;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Installation;
import dev.mure.cli.process.Screen;
import dev.mure.docker.text.NameSuggestion;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure help}. */
public final class HelpCommand implements Command {
    private static final String LIST_TOPICS = "topics";
    private static final int MAX_WIDTH = 100;

    private final List<String> commands;
    private final CommandDispatcher dispatcher;
    private final Optional<Installation> installation;

    /**
     * Creates the command.
     *
     * @param commands the names of all top-level commands
     */
    public HelpCommand(List<String> commands, CommandDispatcher dispatcher, Optional<Installation> installation) {
        this.commands = commands;
        this.dispatcher = dispatcher;
        this.installation = installation;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[COMMAND...|TOPIC]", "Print the help of a command, or a page of the manual.", "",
                "'mure help topics' lists the pages. They are installed with Mure, and need no network.")
                .footer("", "Example:", "  mure help on-call | less")
                .stopAtFirstArgument()
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> arguments = invocation.flags().arguments();
        // Accept 'mure help on call' for 'on-call'.
        String topic = String.join("-", arguments);
        HelpTopics topics = new HelpTopics(installation.map(Installation::docs));
        // A manual page takes precedence over a command of the same name, which still has --help.
        if (arguments.isEmpty() || (commands.contains(arguments.getFirst()) && !topics.names().contains(topic))) {
            return dispatcher.run(invocation.environment(),
                    Stream.concat(arguments.stream(), Stream.of("--help")).toArray(String[]::new));
        }
        if (topics.names().contains(topic)) {
            Screen screen = invocation.environment().screen();
            invocation.out().append(MarkdownRenderer.render(topics.text(topic), Math.min(screen.columns(), MAX_WIDTH),
                    link -> topics.resolveLink(topic, link)));
        } else if (topic.equals(LIST_TOPICS) && !topics.names().isEmpty()) {
            printTopics(topics, invocation);
        } else {
            throw unknownTopic(topic, topics);
        }
        return ExitCode.OK;
    }

    private static void printTopics(HelpTopics topics, Invocation invocation) {
        int width = topics.names().stream().mapToInt(String::length).max().orElse(0);
        invocation.out().append("Usage: mure help TOPIC\n\nTopics:\n");
        topics.names().forEach(name -> invocation.out().append("  ").append(name)
                .append(" ".repeat(width + 2 - name.length())).append(topics.title(name)).append('\n'));
    }

    private CliUsageException unknownTopic(String topic, HelpTopics topics) {
        String suggestion =
                NameSuggestion.of(topic, Stream.concat(commands.stream(), topics.names().stream()).toList());
        return new CliUsageException("unknown command or topic '" + topic + "'"
                + (suggestion == null ? "" : " (did you mean '" + suggestion + "'?)")
                + (topics.names().isEmpty()
                        ? "; the manual is not installed"
                        : "; the topics are " + String.join(", ", topics.names())));
    }
}
