package dev.mure.lab;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** A CLI command that runs concurrently with the test. */
public final class RunningCli {

    private static final Executor READERS = task -> Daemons.start("mure-output", task);

    private final List<String> arguments;
    private final Process process;
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final CompletableFuture<String> out;
    private final CompletableFuture<String> err;
    private final CompletableFuture<Long> end;
    private final long started;

    RunningCli(List<String> arguments, Process process, long started) {
        this.arguments = arguments;
        this.process = process;
        this.started = started;
        this.out = CompletableFuture.supplyAsync(() -> read(process.getInputStream(), written), READERS);
        this.err = CompletableFuture.supplyAsync(() -> read(process.getErrorStream(), new ByteArrayOutputStream()),
                READERS);
        this.end = process.onExit().thenApply(ended -> System.nanoTime());
    }

    /** Waits until the command exits. After the timeout, kills the command and fails. */
    public CliResult await(Duration limit) {
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
                throw new LabFailure("mure " + String.join(" ", arguments) + " did not end within "
                        + limit.toSeconds() + " s; it wrote: " + out.join() + err.join());
            }
            return new CliResult(arguments, process.exitValue(), out.join(), err.join(),
                    Duration.ofNanos(end.join() - started));
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Simulates Ctrl-C: sends SIGINT to the command and all processes that it started. */
    public void interrupt() {
        ProcessSignals.sendToGroup("INT", process.pid());
    }

    /** Sends SIGKILL to the process group, so the command cannot clean up. */
    public void kill() {
        ProcessSignals.sendToGroup("KILL", process.pid());
    }

    /** Returns the standard output so far. */
    public String written() {
        return written.toString(StandardCharsets.UTF_8);
    }

    /** True if the command is still running. */
    public boolean isAlive() {
        return process.isAlive();
    }

    private static String read(InputStream in, ByteArrayOutputStream into) {
        try (in) {
            in.transferTo(into);
            return into.toString(StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
