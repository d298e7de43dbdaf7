package dev.mure.it.docker;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.FreePorts;
import dev.mure.lab.ProcessSignals;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** A password-protected registry on loopback, and the Docker configuration of a user who is logged in to it. */
public final class PrivateRegistry implements AutoCloseable {

    private static final Path PROGRAM = Path.of("/usr/bin/docker-registry");

    public static final String USER = "me";
    public static final String PASSWORD = "a>>>b???c>>>d???~~~";
    /** The bcrypt hash of the password, for the registry's htpasswd file. */
    private static final String PASSWORD_HASH = "$2y$05$abcdefghijklmnopqrstuuNVXGaLYLQAVAYUR4orGBE6nEpOm8RSm";

    private final TestDirectory directory;
    private final int port = FreePorts.next();
    private Process process;

    private PrivateRegistry(TestDirectory directory) throws IOException {
        this.directory = directory;
        writeHtpasswd(USER);
        Files.writeString(directory.path().resolve("config.yml"), """
                version: 0.1
                log: {level: error, accesslog: {disabled: true}}
                storage: {filesystem: {rootdirectory: %1$s/data}}
                http: {addr: "127.0.0.1:%2$d"}
                auth: {htpasswd: {realm: test, path: %1$s/users}}
                """.formatted(directory.path(), port));
        Files.writeString(directory.subdirectory("user").resolve("config.json"), config(PASSWORD));
        process = launch();
    }

    private Process launch() throws IOException {
        return new ProcessBuilder(PROGRAM.toString(), "serve", directory.path().resolve("config.yml").toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.path().resolve("log").toFile()))
                .start();
    }

    /** Stops the registry, making it unreachable. */
    public void stop() {
        process.destroyForcibly().onExit().join();
    }

    /** Makes the registry hang: it accepts connections, but never responds. */
    public void pause() {
        ProcessSignals.send("STOP", process.pid());
    }

    /** Restarts the registry with its existing images. */
    public void restart() throws IOException {
        process = launch();
        await("the registry responds").until(this::isListening);
    }

    /** Replaces the registry's only user, keeping the password, and logs in as the new user. */
    public void replaceUser(String user) throws IOException {
        writeHtpasswd(user);
        Files.writeString(Path.of(dockerConfigDirectory(), "config.json"), config(user, PASSWORD));
        stop();
        restart();
    }

    private void writeHtpasswd(String user) throws IOException {
        Files.writeString(directory.path().resolve("users"), user + ":" + PASSWORD_HASH + "\n");
    }

    public static boolean isInstalled() {
        return Files.isExecutable(PROGRAM);
    }

    /** Starts an empty registry. */
    public static PrivateRegistry start() {
        try {
            PrivateRegistry registry = new PrivateRegistry(TestDirectory.create());
            await("the registry responds").until(registry::isListening);
            return registry;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isListening() {
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the registry's name, {@code HOST:PORT}. */
    public String name() {
        return "127.0.0.1:" + port;
    }

    public int port() {
        return port;
    }

    /** Returns the {@code DOCKER_CONFIG} directory of the logged-in user. */
    public String dockerConfigDirectory() {
        return directory.path().resolve("user").toString();
    }

    /** Returns the {@code config.json} that {@code docker login} writes for this registry. */
    public String config(String password) {
        return config(USER, password);
    }

    private String config(String user, String password) {
        return "{\"auths\": {\"" + name() + "\": {\"auth\": \""
                + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8))
                + "\"}}}";
    }

    /** Pushes an engine's image under another name, then removes that name from the engine. */
    public void push(DockerEngine engine, String image, String name) {
        docker(engine, "tag", image, name);
        docker(engine, "push", name);
        docker(engine, "rmi", name);
    }

    private void docker(DockerEngine engine, String... arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of("docker", "--config", dockerConfigDirectory(), "-H", "unix://" + engine.socket()));
        command.addAll(List.of(arguments));
        try {
            Process client = new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (client.waitFor() != 0) {
                throw new IllegalStateException(String.join(" ", arguments) + ": " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        stop();
        directory.close();
    }
}
