package dev.mure.agent.runtime.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mure.lab.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** A Docker registry on the loopback interface that requires a password. Closing it deletes its data. */
final class PasswordRegistry implements AutoCloseable {

    static final String USER = "me";
    /** Chosen so that the auth header contains a plus or a slash unless it uses URL-safe Base64. */
    static final String PASSWORD = "a>>>b???c>>>d???~~~";
    private static final String PASSWORD_HASH = "$2y$05$abcdefghijklmnopqrstuuNVXGaLYLQAVAYUR4orGBE6nEpOm8RSm";

    private static final String EXECUTABLE = "/usr/bin/docker-registry";

    private final Path directory;
    private final int port;
    private final Process process;

    /**
     * Starts the registry. If it is not installed, skips the calling test, or fails it with
     * {@code -Dmure.docker=required}.
     */
    static PasswordRegistry startOrSkip() throws IOException {
        if (!Files.isExecutable(Path.of(EXECUTABLE))) {
            String message = EXECUTABLE + " is not installed";
            if (System.getProperty("mure.docker", "auto").equals("required")) {
                fail(message);
            }
            Assumptions.abort(message);
        }
        return new PasswordRegistry();
    }

    private PasswordRegistry() throws IOException {
        directory = Files.createTempDirectory("mure-registry");
        port = FreePorts.next();
        Files.writeString(directory.resolve("users"), USER + ":" + PASSWORD_HASH + "\n");
        Path config = Files.writeString(directory.resolve("config.yml"), """
                version: 0.1
                log: {level: error, accesslog: {disabled: true}}
                storage: {filesystem: {rootdirectory: %1$s/data}, delete: {enabled: true}}
                http: {addr: "127.0.0.1:%2$d"}
                auth: {htpasswd: {realm: test, path: %1$s/users}}
                """.formatted(directory, port));
        process = new ProcessBuilder(EXECUTABLE, "serve", config.toString()).redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        await().until(this::isListening);
    }

    private boolean isListening() throws IOException {
        if (!process.isAlive()) {
            throw new IllegalStateException("docker-registry ended: " + Files.readString(directory.resolve("log")));
        }
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns `HOST:PORT`. */
    String name() {
        return "127.0.0.1:" + port;
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
