package dev.mure.node;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The result of a subprocess that was run to completion. A stream that the caller has redirected reads as empty.
 *
 * @param errors the standard error of a command that has failed; otherwise empty
 */
public record CommandResult(int exitCode, String output, String errors) {

    private static final int MAX_OUTPUT_BYTES = 32 << 20;

    /** Runs a command without input and without a timeout, because it may have to wait for the user or for systemd. */
    public static CommandResult run(ProcessBuilder command) throws IOException, InterruptedException {
        try {
            return run(command, Duration.ofNanos(Long.MAX_VALUE));
        } catch (TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    /** Runs a command without input. */
    public static CommandResult run(ProcessBuilder command, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        return run(command, "", timeout);
    }

    /**
     * Runs a command with the given standard input.
     *
     * @throws TimeoutException if the command has not exited and closed its output in time; it is then killed
     */
    public static CommandResult run(ProcessBuilder command, String input, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Deadline deadline = Deadline.after(timeout);
        Process process = UserLocale.start(command);
        try {
            // Reading or writing a pipe has no timeout and cannot be interrupted.
            Future<String> output = readAsync(process.getInputStream());
            Future<String> errors = readAsync(process.getErrorStream());
            Thread.ofPlatform().daemon().name("command-input").start(() -> write(process, input));
            if (!process.waitFor(deadline.remaining())) {
                throw new TimeoutException();
            }
            // A daemon that the command has started may keep standard error open.
            return new CommandResult(process.exitValue(), await(output, deadline),
                    process.exitValue() == 0 ? "" : await(errors, deadline));
        } catch (ExecutionException e) {
            throw new IOException("cannot read the output of " + command.command().getFirst() + ": " + e.getCause(), e);
        } finally {
            process.toHandle().destroyForcibly();
        }
    }

    private static void write(Process process, String input) {
        try (OutputStream stream = process.getOutputStream()) {
            stream.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // A command that stops reading early reports the reason itself.
        }
    }

    private static Future<String> readAsync(InputStream stream) {
        FutureTask<String> text = new FutureTask<>(() -> {
            try (stream) {
                byte[] bytes = stream.readNBytes(MAX_OUTPUT_BYTES);
                if (bytes.length == MAX_OUTPUT_BYTES) {
                    throw new IOException("output too large");
                }
                return new String(bytes, StandardCharsets.UTF_8);
            }
        });
        Thread.ofPlatform().daemon().name("command-output").start(text);
        return text;
    }

    private static String await(Future<String> text, Deadline deadline)
            throws ExecutionException, InterruptedException, TimeoutException {
        return text.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    }
}
