package dev.mure.it.docker;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.FreePorts;
import dev.mure.lab.TestFolder;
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
    private static final String HASH = "$2y$05$abcdefghijklmnopqrstuuNVXGaLYLQAVAYUR4orGBE6nEpOm8RSm";

    private final TestFolder directory;
    private final int port = FreePorts.next();
    private Process process;

    private PrivateRegistry(TestFolder directory) throws IOException {
        this.directory = directory;
        admit(USER);
        Files.writeString(directory.path().resolve("config.yml"), """
                version: 0.1
                log: {level: error, accesslog: {disabled: true}}
                storage: {filesystem: {rootdirectory: %1$s/data}}
                http: {addr: "127.0.0.1:%2$d"}
                auth: {htpasswd: {realm: test, path: %1$s/users}}
                """.formatted(directory.path(), port));
        Files.writeString(directory.folder("user").resolve("config.json"), config(PASSWORD));
        process = launch();
    }

    private Process launch() throws IOException {
        return new ProcessBuilder(PROGRAM.toString(), "serve", directory.path().resolve("config.yml").toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.path().resolve("log").toFile()))
                .start();
    }

    /** Stops the registry, making it unreachable. */
    public void halt() {
        process.destroyForcibly().onExit().join();
    }

    /** Restarts the registry with its existing images. */
    public void resume() throws IOException {
        process = launch();
        await("the registry answers").until(this::answers);
    }

    /** Replaces the registry's only user, keeping the password, and logs in as the new user. */
    public void admitOnly(String user) throws IOException {
        admit(user);
        Files.writeString(Path.of(userDirectory(), "config.json"), config(user, PASSWORD));
        halt();
        resume();
    }

    private void admit(String user) throws IOException {
        Files.writeString(directory.path().resolve("users"), user + ":" + HASH + "\n");
    }

    public static boolean isInstalled() {
        return Files.isExecutable(PROGRAM);
    }

    /** Starts an empty registry. */
    public static PrivateRegistry start() {
        try {
            PrivateRegistry registry = new PrivateRegistry(TestFolder.create());
            await("the registry answers").until(registry::answers);
            return registry;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean answers() {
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

    /** Returns the {@code DOCKER_CONFIG} directory of the logged-in user. */
    public String userDirectory() {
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

    private void docker(DockerEngine engine, String... words) {
        List<String> command =
                new ArrayList<>(List.of("docker", "--config", userDirectory(), "-H", "unix://" + engine.socket()));
        command.addAll(List.of(words));
        try {
            Process client = new ProcessBuilder(command).redirectErrorStream(true).start();
            String said = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (client.waitFor() != 0) {
                throw new IllegalStateException(String.join(" ", words) + ": " + said);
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
        halt();
        directory.close();
    }
}
