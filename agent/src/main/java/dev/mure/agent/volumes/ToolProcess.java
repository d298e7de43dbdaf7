package dev.mure.agent.volumes;

import dev.mure.agent.runtime.PathCalls;
import dev.mure.agent.runtime.WorkloadPriority;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A program that is killed with all its children when it is closed, or when the agent dies. */
final class ToolProcess implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ToolProcess.class);

    /** The kernel signals only the shell when the agent dies, and the shell then kills its process group. */
    private static final List<String> WRAPPER = List.of("setsid", "setpriv", "--pdeathsig", "TERM", "sh", "-c",
            "trap 'kill -KILL 0' TERM; exec 3<&0; \"$@\" <&3 3<&- & wait $!", "sh");
    /** That signal is sent when the parent thread ends, so one thread that never ends starts all programs. */
    private static final ExecutorService LAUNCHER =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("volume-tools").factory());
    private static final Pattern INHERITED_VARIABLES =
            Pattern.compile("(?i)PATH|TMPDIR|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY");
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DIRECTORY_TIMEOUT = Duration.ofMinutes(1);
    private static final int MAX_LINE_BYTES = 8 << 10;
    private static final int MAX_MESSAGES = 20;

    private final Process process;
    private final Future<List<String>> messages;
    private volatile boolean closed;

    /** A condition that is checked repeatedly while a program runs. */
    @FunctionalInterface
    interface Check {
        Check NONE = () -> {};

        void run() throws IOException;
    }

    /**
     * @param isMessage sees each line of the standard error, and returns whether {@link #messages} should have it
     */
    private ToolProcess(Process process, Predicate<String> isMessage) {
        this.process = process;
        messages = background(() -> {
            List<String> kept = new ArrayList<>();
            readLines(process.getErrorStream(), line -> {
                if (isMessage.test(line)) {
                    if (kept.size() == MAX_MESSAGES) {
                        kept.remove(MAX_MESSAGES / 2);
                    }
                    kept.add(line);
                }
            });
            return kept;
        });
    }

    static ToolProcess start(Path directory, List<String> command) throws IOException, InterruptedException {
        return start(directory, command, Map.of(), _ -> true);
    }

    static ToolProcess start(Path directory, List<String> command, Map<String, String> environment,
            Predicate<String> isMessage) throws IOException, InterruptedException {
        // Entering a directory that hangs would block the launcher, and with it the programs of all other volumes.
        if (PathCalls.run(directory.toString(), DIRECTORY_TIMEOUT, () -> Files.exists(directory)).isEmpty()) {
            throw VolumeException.retryable(directory + " does not respond");
        }
        List<String> wrapped = new ArrayList<>(WRAPPER);
        wrapped.addAll(WorkloadPriority.commandPrefix());
        wrapped.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(wrapped).directory(directory.toFile());
        builder.environment().keySet().removeIf(INHERITED_VARIABLES.asMatchPredicate().negate());
        builder.environment().putAll(environment);
        CompletableFuture<Process> started = new CompletableFuture<>();
        LAUNCHER.execute(() -> {
            try {
                started.complete(builder.start());
            } catch (IOException | RuntimeException e) {
                started.completeExceptionally(e);
            }
        });
        try {
            return new ToolProcess(started.join(), isMessage); // Not interruptible, so that no process is abandoned.
        } catch (CompletionException e) {
            throw new IOException("cannot start " + command.getFirst() + " in " + directory + ": " + e.getCause(), e);
        }
    }

    /** Runs a program without input and output, which must succeed. */
    static void run(Path directory, String... command) throws IOException, InterruptedException {
        try (ToolProcess tool = start(directory, List.of(command))) {
            tool.requireSuccess();
        }
    }

    /** Runs blocking I/O on a pipe, which cannot be interrupted, on a thread of its own. */
    static <T> Future<T> background(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().name("volume-io").start(task);
        return task;
    }

    static <T> T await(Future<T> work, Check check) throws IOException, InterruptedException {
        while (true) {
            try {
                return work.get(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                check.run();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof IOException failure) {
                    throw failure;
                }
                throw new IllegalStateException(e.getCause());
            }
        }
    }

    /** Reads the lines that are not empty, and truncates long ones. A carriage return ends a line too. */
    static void readLines(InputStream stream, Consumer<String> consumer) throws IOException {
        byte[] buffer = new byte[MAX_LINE_BYTES];
        byte[] line = new byte[MAX_LINE_BYTES];
        int length = 0;
        for (int count = stream.read(buffer); count >= 0; count = stream.read(buffer)) {
            for (int i = 0; i < count; i++) {
                boolean end = buffer[i] == '\n' || buffer[i] == '\r';
                if (end && length > 0) {
                    consumer.accept(new String(line, 0, length, StandardCharsets.UTF_8));
                    length = 0;
                } else if (!end && length < line.length) {
                    line[length++] = buffer[i];
                }
            }
        }
        if (length > 0) {
            consumer.accept(new String(line, 0, length, StandardCharsets.UTF_8));
        }
    }

    /** Passes on the lines of the standard output, and returns the exit code. */
    int readOutput(Consumer<String> consumer, Check check) throws IOException, InterruptedException {
        return await(background(() -> {
            readLines(output(), consumer);
            return waitFor();
        }), check);
    }

    OutputStream input() {
        return process.getOutputStream();
    }

    InputStream output() {
        return process.getInputStream();
    }

    int waitFor() throws InterruptedException {
        return process.waitFor();
    }

    boolean isClosed() {
        return closed;
    }

    void requireSuccess() throws IOException, InterruptedException {
        if (waitFor() != 0) {
            throw VolumeException.retryable(firstMessage());
        }
    }

    /** Returns the first and the last lines of the standard error of a program that has exited. */
    List<String> messages() throws IOException, InterruptedException {
        return await(messages, Check.NONE);
    }

    String firstMessage() throws IOException, InterruptedException {
        List<String> lines = messages();
        return lines.isEmpty() ? "exit code " + waitFor() : lines.getFirst();
    }

    @Override
    public void close() {
        closed = true;
        kill();
    }

    /** Returns when the program is gone, so that the next order finds no writer. */
    void kill() {
        List<ProcessHandle> children = process.isAlive() ? process.descendants().toList() : List.of();
        process.toHandle().destroy();
        children.forEach(ProcessHandle::destroyForcibly); // The shell may not have set its trap yet.
        if (process.onExit().completeOnTimeout(process, KILL_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join().isAlive()) {
            log.warn("Process {} does not exit", process.pid());
        }
    }
}
