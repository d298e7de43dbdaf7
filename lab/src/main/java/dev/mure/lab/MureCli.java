package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import dev.mure.lab.internal.TestDirectory;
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
@SuppressWarnings("InlineMeSuggester")
public final class MureCli {

    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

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

    /** Returns a CLI with no cluster configured. */
    @Internal
    public static MureCli withoutCluster(TestDirectory home) {
        return of(Distribution.ofThisBuild(), home.path(), "");
    }

    /**
     * Returns a CLI with its own home directory.
     *
     * @param hosts the value of {@code MURE_HOST}; empty for none
     */
    static MureCli of(Distribution distribution, Path home, String hosts) {
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.put("HOME", home.toString());
        environment.put("MURE_HOST", hosts);
        environment.put("MURE_CONTEXT", "");
        return new MureCli(distribution, environment, "", List.of());
    }

    /** Returns a copy with one more environment variable. */
    public MureCli with(String variable, String value) {
        Map<String, String> extended = new HashMap<>(environment);
        extended.put(variable, value);
        return new MureCli(distribution, extended, input, wrapper);
    }

    /** Returns a copy that pipes the string to the command's standard input. */
    public MureCli withInput(String text) {
        return new MureCli(distribution, environment, text, wrapper);
    }

    /** Returns a copy that prefixes each command line with a wrapper command, for example to run it as another user. */
    public MureCli withWrapper(List<String> wrapperCommand) {
        return new MureCli(distribution, environment, input, wrapperCommand);
    }

    /** Runs a command and waits until it exits. */
    public CliResult run(String... arguments) {
        return start(arguments).await(TIMEOUT);
    }

    /**
     * Runs a command and reads only the first line of its output. The last line of standard error reports the command's
     * exit code.
     */
    @Internal
    public CliResult runForFirstLine(String... arguments) {
        List<String> command = new ArrayList<>(List.of("sh", "-c",
                "{ \"$@\"; echo \"exit code $?\" >&2; } | head -n 1", "sh", distribution.launcher().toString()));
        command.addAll(List.of(arguments));
        return start(command, List.of(arguments)).await(TIMEOUT);
    }

    /** Runs a line in a shell that has {@code mure} on its path, like a user who copies the line from a message. */
    public CliResult type(String line) {
        return startTyping(line).await(TIMEOUT);
    }

    /** Like {@link #type}, but does not wait for the command to exit. */
    public RunningCli startTyping(String line) {
        String path = distribution.launcher().getParent() + ":" + System.getenv("PATH");
        return start(List.of("env", "PATH=" + path, "sh", "-c", line), List.of(line));
    }

    /** Starts a command. */
    public RunningCli start(String... arguments) {
        // Like an interactive shell: use a new process group, and enable SIGINT even if this JVM runs in the
        // background.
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
        long startNanos = System.nanoTime();
        try {
            Process process = builder.start();
            if (!input.isEmpty()) {
                try (Writer in = process.outputWriter(StandardCharsets.UTF_8)) {
                    in.write(input);
                }
            }
            return new RunningCli(arguments, process, startNanos);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
