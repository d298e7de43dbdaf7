package dev.mure.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the command line client as a user would. */
public final class MureCli {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Distribution distribution;
    private final Map<String, String> environment;
    private final String input;
    private final List<String> wrapper;

    private MureCli(Distribution distribution, Map<String, String> environment, String input, List<String> wrapper) {
        this.distribution = distribution;
        this.environment = Map.copyOf(environment);
        this.input = input;
        this.wrapper = List.copyOf(wrapper);
    }

    /** A user who knows of no cluster. */
    public static MureCli withoutCluster(TestFolder home) {
        return of(Distribution.ofThisBuild(), home.path(), "");
    }

    /**
     * A user with an own home.
     *
     * @param hosts
     *            value of {@code MURE_HOST}; empty for none
     */
    static MureCli of(Distribution distribution, Path home, String hosts) {
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.put("HOME", home.toString());
        environment.put("MURE_HOST", hosts);
        environment.put("MURE_CONTEXT", "");
        return new MureCli(distribution, environment, "", List.of());
    }

    /** The same user with one more environment variable. */
    public MureCli with(String variable, String value) {
        Map<String, String> more = new HashMap<>(environment);
        more.put(variable, value);
        return new MureCli(distribution, more, input, wrapper);
    }

    /** The same user, who pipes that text into the command. */
    public MureCli piping(String text) {
        return new MureCli(distribution, environment, text, wrapper);
    }

    /** The same with words before each command line, such as those that make it another user's. */
    public MureCli behind(List<String> words) {
        return new MureCli(distribution, environment, input, words);
    }

    /** Runs a command to its end. */
    public CliResult run(String... arguments) {
        return start(arguments).await(LIMIT);
    }

    /** Runs a command whose first line alone is read. Where standard error stops it says how the command ended. */
    public CliResult runForFirstLine(String... arguments) {
        List<String> command = new ArrayList<>(List.of("sh", "-c",
                "{ \"$@\"; echo \"exit code $?\" >&2; } | head -n 1", "sh", distribution.launcher().toString()));
        command.addAll(List.of(arguments));
        return start(command, List.of(arguments)).await(LIMIT);
    }

    /** Types a line into a shell that finds {@code mure}, as somebody does who copies it from a message. */
    public CliResult type(String line) {
        return startTyping(line).await(LIMIT);
    }

    /** The same for a line that may take long. */
    public RunningCli startTyping(String line) {
        String path = distribution.launcher().getParent() + ":" + System.getenv("PATH");
        return start(List.of("env", "PATH=" + path, "sh", "-c", line), List.of(line));
    }

    /** Starts a command. */
    public RunningCli start(String... arguments) {
        // As an interactive shell starts it: in a process group of its own, and with Ctrl-C in force even if we are run in
        // the background.
        List<String> command = new ArrayList<>(
                List.of("setsid", "env", "--default-signal=INT", distribution.launcher().toString()));
        command.addAll(List.of(arguments));
        return start(command, List.of(arguments));
    }

    private RunningCli start(List<String> command, List<String> arguments) {
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(wrapper.stream(), command.stream()).toList());
        if (input.isEmpty()) {
            builder.redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
        }
        builder.environment().putAll(environment);
        long started = System.nanoTime();
        try {
            Process process = builder.start();
            if (!input.isEmpty()) {
                try (Writer in = process.outputWriter(StandardCharsets.UTF_8)) {
                    in.write(input);
                }
            }
            return new RunningCli(arguments, process, started);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
