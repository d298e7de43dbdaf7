package dev.mure.agent.network;

import dev.mure.node.NetworkTools;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Runs commands on this host. */
public final class HostCommandRunner implements CommandRunner {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    /**
     * Maximum wait for output after the process has exited, because a child that it left running may hold the pipes
     * open.
     */
    private static final Duration AFTER_END = Duration.ofSeconds(2);
    private static final int MAX_OUTPUT = 32 << 20;
    private static final int MAX_REASON = 300;

    private final List<String> before;

    private HostCommandRunner(List<String> before) {
        this.before = before;
    }

    public static HostCommandRunner ofThisMachine() {
        return new HostCommandRunner(List.of());
    }

    /** Returns a runner whose commands run in a network namespace instead of the host's network. */
    static HostCommandRunner inNamespace(String name) {
        return new HostCommandRunner(List.of("ip", "netns", "exec", name));
    }

    @Override
    public boolean has(String program) {
        return find(program).isPresent();
    }

    private static Optional<String> find(String program) {
        return new NetworkTools(Path.of("/")).find(program).map(Path::toString);
    }

    @Override
    public String run(String input, List<String> command) throws IOException, InterruptedException {
        List<String> whole = new ArrayList<>();
        for (String program : before.isEmpty()
                ? Stream.of(command.getFirst()).toList()
                : List.of(before.getFirst(), command.getFirst())) {
            String found = find(program).orElseThrow(() -> new IOException(program + ": not installed"));
            if (whole.isEmpty() && !before.isEmpty()) {
                whole.add(found);
                whole.addAll(before.subList(1, before.size()));
            } else {
                whole.add(found);
            }
        }
        whole.addAll(command.subList(1, command.size()));
        ProcessBuilder builder = new ProcessBuilder(whole);
        builder.environment().put("LC_ALL", "C");
        return run(String.join(" ", command), builder.start(), input);
    }

    private static String run(String name, Process process, String input) throws IOException, InterruptedException {
        try {
            CompletableFuture<String> output = read(process.getInputStream());
            CompletableFuture<String> errors = read(process.getErrorStream());
            Thread.ofVirtual().name("input-of-" + name).start(() -> write(process, input));
            if (!process.waitFor(LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IOException(name + ": no end within " + LIMIT.toSeconds() + " s");
            }
            if (process.exitValue() != 0) {
                throw new IOException(
                        name + ": " + reason(process.exitValue(), rest(name, errors), rest(name, output)));
            }
            return rest(name, output);
        } finally {
            process.destroyForcibly();
        }
    }

    /**
     * Writes the process's input. Ignores failures, because a process that stops reading early reports the reason
     * itself.
     */
    private static void write(Process process, String input) {
        try (OutputStream stream = process.getOutputStream()) {
            stream.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            return;
        }
    }

    private static CompletableFuture<String> read(InputStream stream) {
        CompletableFuture<String> text = new CompletableFuture<>();
        Thread.ofVirtual().name("output").start(() -> {
            try (stream) {
                byte[] bytes = stream.readNBytes(MAX_OUTPUT);
                if (bytes.length == MAX_OUTPUT) {
                    throw new IOException("it prints too much");
                }
                text.complete(new String(bytes, StandardCharsets.UTF_8));
            } catch (IOException e) {
                text.completeExceptionally(e);
            }
        });
        return text;
    }

    private static String rest(String name, CompletableFuture<String> text) throws IOException, InterruptedException {
        try {
            return text.get(AFTER_END.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(name + ": its output can't be read: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the first non-empty line. Skips lines with box-drawing characters: {@code wireguard-go} always prints a
     * framed notice.
     */
    private static String reason(int status, String errors, String output) {
        return Stream.of(errors, output)
                .flatMap(String::lines)
                .map(String::strip)
                .filter(line -> !line.isEmpty()
                        && !"─│┌└├".contains(line.substring(0, 1)))
                .findFirst()
                .map(line -> line.length() > MAX_REASON ? line.substring(0, MAX_REASON) + "…" : line)
                .orElse("status " + status);
    }
}
