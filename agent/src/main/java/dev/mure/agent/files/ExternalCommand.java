package dev.mure.agent.files;

import dev.mure.node.CommandResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Runs a short-lived system command. */
final class ExternalCommand {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private ExternalCommand() {}

    /** Runs the command and returns a one-line error message; empty on success. */
    static String run(String... command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(List.of(command)).redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        try {
            CommandResult result = CommandResult.run(builder, TIMEOUT);
            String message = result.output().strip().replace('\n', ' ');
            return result.exitCode() == 0 ? "" : message.isEmpty() ? command[0] + " failed" : message;
        } catch (TimeoutException e) {
            return command[0] + " timed out";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(command[0] + " was interrupted", e);
        }
    }
}
