package dev.mure.cli;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.names.NameHints;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.command.stack.RefusalText;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.BrokenPipeException;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.docker.text.NameSuggestion;
import dev.mure.features.MureVersion;
import dev.mure.node.UserLocale;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the CLI. */
public final class Mure {
    /** The flags with which {@code docker compose} takes a file. */
    private static final List<String> COMPOSE_FILE_FLAGS = List.of("-f", "--file");

    private final CliEnvironment environment;

    public Mure(CliEnvironment environment) {
        this.environment = environment;
    }

    /** Runs one command and exits with its exit code. */
    public static void main(String[] arguments) {
        ExitCode exitCode = new Mure(CliEnvironment.ofThisProcess(UserLocale.environment())).run(arguments);
        if (exitCode == ExitCode.OK) {
            // No System.exit: a training run for the AOT cache must exit normally.
            return;
        }
        System.exit(exitCode.number());
    }

    /** Runs one command. */
    public ExitCode run(String... arguments) {
        ExitCode exitCode = ExitCode.OK;
        try {
            exitCode = run(List.of(arguments));
            environment.out().flush();
            environment.err().flush();
            return exitCode;
        } catch (BrokenPipeException e) {
            // The reader closed the pipe because it has all the output that it needs.
            return exitCode;
        } catch (CommandException e) {
            printError(e.getMessage(), "");
            return e.exitCode();
        }
    }

    private ExitCode run(List<String> arguments) {
        if (arguments.size() > 2 && arguments.subList(0, 2).equals(List.of("lab", "--json"))
                && !arguments.get(2).startsWith("-")) {
            // Every lab verb has this flag, and scripts prefer to put it in a common prefix before the verb.
            List<String> swapped = new ArrayList<>(arguments);
            Collections.swap(swapped, 1, 2);
            return run(List.copyOf(swapped));
        }
        CommandTree tree = CommandTree.forArguments(arguments);
        CommandSpec command = tree.root().getCommandSpec();
        try {
            requireUtf8(arguments);
            if (!arguments.isEmpty() && DaemonCommand.named(arguments.getFirst()) != null
                    && !arguments.contains("--help")) {
                throw new CliUsageException(
                        "'" + arguments.getFirst() + "' is a separate program: start it with the launcher bin/mure");
            }
            ParseResult root = tree.root().parseArgs(arguments.toArray(new String[0]));
            ParseResult leaf = root.asCommandLineList().getLast().getParseResult();
            command = leaf.commandSpec();
            return run(tree.command(), root, leaf);
        } catch (ParameterException e) {
            return report(new CliUsageException(describe(e)), e.getCommandLine().getCommandSpec());
        } catch (CommandException e) {
            return report(e, command);
        } catch (BrokenPipeException e) {
            throw e;
        } catch (RuntimeException e) {
            environment.err().append("mure: this is a bug in Mure, please report it: ");
            e.printStackTrace(environment.err());
            return ExitCode.BUG;
        }
    }

    /** The JVM has replaced invalid bytes. The argument is not shown, because it may be a password. */
    private static void requireUtf8(List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).indexOf('\uFFFD') >= 0) {
                throw new CliUsageException(
                        "argument " + (i + 1) + " is not UTF-8: switch the terminal or the script to that encoding");
            }
        }
    }

    private ExitCode run(@Nullable Command command, ParseResult root, ParseResult leaf) {
        if (root.matchedOptionValue("--version", Boolean.FALSE)) {
            environment.out().append("mure ").append(MureVersion.CURRENT).append('\n');
            return ExitCode.OK;
        }
        if (leaf.matchedOptionValue("--help", Boolean.FALSE) || command == null) {
            environment.out().append(leaf.commandSpec().commandLine().getUsageMessage());
            return ExitCode.OK;
        }
        Invocation invocation = Invocation.of(root, leaf, environment);
        try {
            return command.run(invocation);
        } catch (ControlApiException e) {
            List<String> arguments = invocation.flags().arguments();
            if (e.code() != Code.NOT_FOUND || arguments.isEmpty()) {
                throw e;
            }
            throw new CommandException(e.exitCode(), e.getMessage()
                    + NameHints.of(e, invocation.client(), NameKind.at(leaf.commandSpec(), 0), arguments.getFirst()));
        }
    }

    /** Prints the error as one line. A usage error also refers to the command's help. */
    private ExitCode report(CommandException failure, CommandSpec command) {
        try {
            environment.out().flush();
        } catch (BrokenPipeException e) {
            // Stderr may still have a reader.
        }
        String name = command.qualifiedName(" ");
        printError(RefusalText.of(failure, name),
                failure.exitCode() == ExitCode.WRONG_USAGE ? "; see '" + name + " --help'" : "");
        return failure.exitCode();
    }

    private void printError(String message, String advice) {
        try {
            environment.err().append("mure: ").append(message.replace('\n', ' ').strip()).append(advice).append('\n')
                    .flush();
        } catch (BrokenPipeException e) {
            // The exit code still signals the failure.
        }
    }

    /** Converts a picocli parse error to Mure's own message. */
    private static String describe(ParameterException e) {
        if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
            return describeUnmatched(unmatched);
        }
        if (e instanceof MissingParameterException missing && !missing.getMissing().isEmpty()
                && missing.getMissing().getFirst() instanceof OptionSpec option) {
            return "missing value for " + option.longestName();
        }
        String message = String.valueOf(e.getMessage());
        return message.isEmpty() ? message : Character.toLowerCase(message.charAt(0)) + message.substring(1);
    }

    private static String describeUnmatched(UnmatchedArgumentException e) {
        CommandLine command = e.getCommandLine();
        String first = e.getUnmatched().getFirst();
        if (first.startsWith("-")) {
            int equals = first.indexOf('=');
            String flag = equals < 0 ? first : first.substring(0, equals);
            boolean misplaced = command.getParent() != null
                    && (flag.equals("--host") || flag.equals("-H") || flag.equals("--context") || flag.equals("-c"));
            return "unknown flag: " + flag
                    + (misplaced
                            ? " (it goes before the command: mure " + flag + " VALUE COMMAND)"
                            : didYouMean(nearFlags(command.getCommandSpec(), flag)));
        }
        if (command.getSubcommands().isEmpty()) {
            return "unexpected argument \"" + first + "\"";
        }
        // An exact name elsewhere is more likely than a typo.
        List<String> near = CommandTree.commandsNamed(first);
        String sibling = NameSuggestion.of(first, command.getSubcommands().keySet());
        return "unknown command '" + first + "'"
                + didYouMean(near.isEmpty() && sibling != null ? List.of(sibling) : near);
    }

    private static List<String> nearFlags(CommandSpec command, String flag) {
        if (COMPOSE_FILE_FLAGS.contains(flag) && command.findOption("--compose-file") != null) {
            return List.of("-c");
        }
        String nearest = NameSuggestion.of(flag, command.options().stream().filter(option -> !option.hidden())
                .map(OptionSpec::longestName).toList());
        return nearest == null ? List.of() : List.of(nearest);
    }

    private static String didYouMean(List<String> choices) {
        return choices.isEmpty() ? "" : " (did you mean '" + String.join("' or '", choices) + "'?)";
    }
}
