package dev.mure.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The exit code and standard output of a short-lived command. */
public record CommandResult(int exitCode, String output) {

    /**
     * Runs a command without input.
     *
     * @throws TimeoutException if the command has not exited and closed its output in time; it is then killed
     */
    public static CommandResult run(ProcessBuilder command, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Deadline deadline = Deadline.after(timeout);
        Process process = command.start();
        try {
            process.getOutputStream().close();
            // Reading a pipe has no timeout and cannot be interrupted.
            FutureTask<byte[]> output = new FutureTask<>(process.getInputStream()::readAllBytes);
            Thread.ofPlatform().daemon().name("command-output").start(output);
            if (!process.waitFor(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)) {
                throw new TimeoutException();
            }
            return new CommandResult(process.exitValue(), new String(
                    output.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS), StandardCharsets.UTF_8));
        } catch (ExecutionException e) {
            throw new IOException("cannot read the output of " + command.command().getFirst(), e);
        } finally {
            process.toHandle().destroyForcibly();
        }
    }
}
