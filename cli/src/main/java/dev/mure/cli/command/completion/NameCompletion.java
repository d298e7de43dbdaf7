package dev.mure.cli.command.completion;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.process.CliEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Finds the names that may follow a partly typed command. The scripts of all shells call it. */
final class NameCompletion {

    /** The first argument of {@code mure completion} with which the scripts ask for names. */
    static final String ARGUMENT = "names";

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    /** A shell inserts a name as it is, and the labels from which stacks get theirs may have any text. */
    private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.-]*");

    private NameCompletion() {}

    /** True if the command's first or second argument names an object. */
    static boolean takesNames(CommandSpec command) {
        return !NameKind.at(command, 0).isEmpty() || !NameKind.at(command, 1).isEmpty();
    }

    /**
     * Returns no names rather than an error or a delay, because the user is typing.
     *
     * @param typed the complete words before the cursor, without the program
     */
    static List<String> names(CommandLine commands, List<String> typed, CliEnvironment environment) {
        FutureTask<List<String>> names = new FutureTask<>(() -> list(commands, typed, environment));
        Thread thread = Thread.ofPlatform().daemon().name("mure-completion").start(names);
        try {
            return names.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            thread.interrupt();
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    private static List<String> list(CommandLine commands, List<String> typed, CliEnvironment environment) {
        ParseResult root = commands.parseArgs(typed.toArray(String[]::new));
        ParseResult leaf = root.asCommandLineList().getLast().getParseResult();
        Invocation invocation = Invocation.of(root, leaf, environment);
        return NameKind.at(leaf.commandSpec(), invocation.flags().arguments().size()).stream()
                .flatMap(kind -> kind.list(invocation.client()).stream()).filter(PLAIN_NAME.asMatchPredicate())
                .distinct().sorted().toList();
    }
}
