package dev.mure.agent.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a short-lived system command. */
final class ExternalCommand {

    private static final long TIMEOUT_SECONDS = 10;

    private ExternalCommand() {}

    /** Runs the command and returns a one-line error message; empty on success. */
    static String run(String... command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(List.of(command)).redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C");
        Process process = builder.start();
        try (InputStream output = process.getInputStream()) {
            String message = new String(output.readAllBytes(), StandardCharsets.UTF_8).strip().replace('\n', ' ');
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                return command[0] + " timed out";
            }
            return process.exitValue() == 0 ? "" : message.isEmpty() ? command[0] + " failed" : message;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(command[0] + " was interrupted", e);
        }
    }
}
