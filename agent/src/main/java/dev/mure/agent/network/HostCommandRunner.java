package dev.mure.agent.network;

import dev.mure.node.CommandResult;
import dev.mure.node.NetworkTools;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Runs commands on this host. */
public final class HostCommandRunner implements CommandRunner {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_REASON_CHARS = 300;
    /** The command replaces the shell, and keeps its process id. */
    private static final String UNTIL_END_OF_INPUT = "exec 3<&0; { read -r _ <&3; kill $$; } >/dev/null & exec \"$@\"";

    private final List<String> prefix;

    private HostCommandRunner(List<String> prefix) {
        this.prefix = prefix;
    }

    public static HostCommandRunner onHost() {
        return new HostCommandRunner(List.of());
    }

    /** Returns a runner whose commands run in a network namespace instead of the host's network. */
    static HostCommandRunner inNamespace(String name) {
        return new HostCommandRunner(List.of("ip", "netns", "exec", name));
    }

    /** Returns a runner whose commands run in the network namespace that a file refers to. */
    static HostCommandRunner inNamespace(Path file) {
        return new HostCommandRunner(List.of("nsenter", "--net=" + file));
    }

    @Override
    public boolean isInstalled(String program) {
        return find(program).isPresent();
    }

    private static Optional<String> find(String program) {
        return new NetworkTools(Path.of("/")).find(program).map(Path::toString);
    }

    @Override
    public Process startMonitor(List<String> command) throws IOException {
        ProcessBuilder builder = prepare(command).redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.command().addAll(0, List.of("/bin/sh", "-c", UNTIL_END_OF_INPUT, "sh"));
        return builder.start();
    }

    private ProcessBuilder prepare(List<String> command) throws IOException {
        List<String> commandLine = new ArrayList<>();
        for (String program : prefix.isEmpty()
                ? Stream.of(command.getFirst()).toList()
                : List.of(prefix.getFirst(), command.getFirst())) {
            String executable = find(program).orElseThrow(() -> new IOException(program + ": not installed"));
            if (commandLine.isEmpty() && !prefix.isEmpty()) {
                commandLine.add(executable);
                commandLine.addAll(prefix.subList(1, prefix.size()));
            } else {
                commandLine.add(executable);
            }
        }
        commandLine.addAll(command.subList(1, command.size()));
        ProcessBuilder builder = new ProcessBuilder(commandLine);
        builder.environment().put("LC_ALL", "C");
        return builder;
    }

    @Override
    public String run(String input, List<String> command) throws IOException, InterruptedException {
        ProcessBuilder builder = prepare(command);
        String name = String.join(" ", command);
        try {
            CommandResult result = CommandResult.run(builder, input, TIMEOUT);
            if (result.exitCode() != 0) {
                throw new IOException(name + ": " + failureReason(result));
            }
            return result.output();
        } catch (TimeoutException e) {
            throw new IOException(name + ": timed out after " + TIMEOUT.toSeconds() + " s", e);
        }
    }

    /**
     * Returns the first non-empty line. Skips lines with box-drawing characters: {@code wireguard-go} always prints a
     * framed notice.
     */
    private static String failureReason(CommandResult result) {
        return Stream.of(result.errors(), result.output())
                .flatMap(String::lines)
                .map(String::strip)
                .filter(line -> !line.isEmpty()
                        && !"─│┌└├".contains(line.substring(0, 1)))
                .findFirst()
                .map(line -> line.length() > MAX_REASON_CHARS ? line.substring(0, MAX_REASON_CHARS) + "…" : line)
                .orElse("status " + result.exitCode());
    }
}
