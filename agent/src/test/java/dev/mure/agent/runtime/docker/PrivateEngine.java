package dev.mure.agent.runtime.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mure.agent.runtime.ContainerRuntimeContract;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** A private Docker Engine with its own socket and data directory, which {@link #stop} deletes. Requires root. */
public final class PrivateEngine {

    /**
     * An image with `sh`, `sleep`, `stty` and their libraries, copied from this host because tests cannot reach a
     * public registry.
     */
    public static final String IMAGE = "mure-test/shell:1";
    /** Like {@link #IMAGE}, with the health check of {@link ContainerRuntimeContract}. */
    static final String IMAGE_WITH_HEALTH_CHECK = "mure-test/checked:1";

    private static final String IP = "ip";
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    private static final String NO_BRIDGE = "none";

    private final Path directory;
    /** The dedicated bridge interface that connects the containers, or {@link #NO_BRIDGE}. */
    private final String bridge;
    /** The command that runs {@code dockerd}, which is appended to it; empty to run it directly. */
    private final List<String> wrapper;
    private final List<String> options;
    private Process daemon;

    private PrivateEngine(Path directory, String bridge, List<String> wrapper, List<String> options)
            throws IOException {
        this.directory = directory;
        this.bridge = bridge;
        this.wrapper = wrapper;
        this.options = options;
        this.daemon = launch();
    }

    /**
     * Starts an engine. If that is not possible, skips the calling test, or fails it with
     * {@code -Dmure.docker=required}.
     */
    public static PrivateEngine startOrSkip(String... options) throws Exception {
        skipIfImpossible();
        return start(NO_BRIDGE, List.of(), options);
    }

    /**
     * Like {@link #startOrSkip}, with the containerd image store if {@code -Dmure.docker.store=containerd} is set.
     *
     * @param directory receives the engine's configuration file
     */
    static PrivateEngine startWithSelectedStoreOrSkip(Path directory) throws Exception {
        Path configuration = Files.writeString(directory.resolve("daemon.json"),
                isContainerdStoreSelected() ? "{\"features\": {\"containerd-snapshotter\": true}}" : "{}");
        return startOrSkip("--config-file", configuration.toString());
    }

    /** Like {@link #startOrSkip}, with {@code live-restore} and the classic image store. */
    public static PrivateEngine startWithLiveRestoreOrSkip(Path configuration) throws Exception {
        Files.writeString(configuration, "{\"features\": {\"containerd-snapshotter\": false}}");
        return startOrSkip("--live-restore", "--config-file", configuration.toString());
    }

    /** Restarts the engine with the other image store. One that has no other loses the container's record instead. */
    public void restartAndLose(String containerId, Path configuration) throws IOException, InterruptedException {
        daemon.destroy();
        daemon.waitFor();
        if (isContainerdStoreSelected()) {
            Files.writeString(configuration, "{\"features\": {\"containerd-snapshotter\": true}}");
        } else {
            Files.delete(directory.resolve("data/containers").resolve(containerId).resolve("config.v2.json"));
        }
        daemon = launch();
        awaitReady();
    }

    static boolean isContainerdStoreSelected() {
        return System.getProperty("mure.docker.store", "").equals("containerd");
    }

    /** Like {@link #startOrSkip}, with a directory that replaces {@code /etc/docker} for this engine only. */
    static PrivateEngine startWithConfigurationOrSkip(Path configuration) throws Exception {
        skipIfImpossible();
        String script = "mkdir -p /etc/docker && mount --bind \"$0\" /etc/docker && exec \"$@\"";
        return start(NO_BRIDGE, List.of("unshare", "--mount", "sh", "-c", script, configuration.toString()));
    }

    /** Like {@link #startOrSkip}, but with a bridge network, so that ports can be published. */
    static PrivateEngine startWithBridgeOrSkip() throws Exception {
        skipIfImpossible();
        int random = ThreadLocalRandom.current().nextInt(1 << 16);
        String bridge = "mure" + random;
        run(List.of(IP, "link", "add", bridge, "type", "bridge"));
        try {
            run(List.of(IP, "addr", "add", "10.201." + (random & 0xff) + ".1/24", "dev", bridge));
            run(List.of(IP, "link", "set", bridge, "up"));
            return start(bridge, List.of());
        } catch (Exception | Error e) {
            run(List.of(IP, "link", "delete", bridge));
            throw e;
        }
    }

    static void skipIfImpossible() {
        Optional<String> problem = missingPrerequisite();
        if (problem.isPresent()) {
            String message = "needs a private dockerd: " + problem.get();
            if (System.getProperty("mure.docker", "auto").equals("required")) {
                fail(message);
            }
            Assumptions.abort(message);
        }
    }

    private static PrivateEngine start(String bridge, List<String> wrapper, String... options) throws Exception {
        PrivateEngine engine =
                new PrivateEngine(Files.createTempDirectory("mure-engine"), bridge, wrapper, List.of(options));
        try {
            engine.awaitReady();
            engine.importImage();
            return engine;
        } catch (Exception | Error e) {
            engine.stopAndDelete();
            throw e;
        }
    }

    public String address() {
        return "unix://" + directory.resolve("docker.sock");
    }

    /** Returns a runtime for an engine, which the caller closes. */
    public static DockerRuntime newRuntime(String address) {
        return new DockerRuntime(address);
    }

    /** Runs the Docker CLI against this engine and returns its output. */
    public String docker(String... args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("docker", "-H", address()));
        command.addAll(List.of(args));
        return run(command);
    }

    /** Returns the only layer of {@link #IMAGE}. */
    Path imageLayer() {
        return directory.resolve("image.tar");
    }

    /** Imports an image with the given name that differs from the others only in its label. */
    void importImage(String name, String label) throws IOException, InterruptedException {
        String _ = docker("import", "-c", "LABEL label=" + label, directory.resolve("image.tar").toString(), name);
    }

    /** Loads an image with the given name that declares a volume and claims the given architecture. */
    void loadImage(String name, String architecture, String volume) throws IOException, InterruptedException {
        loadConfiguredImage(name, architecture, "'Volumes': {'" + volume + "': {}}");
    }

    /** Loads an image with the given name that claims the given architecture, and has these members in its {@code config}. */
    void loadConfiguredImage(String name, String architecture, String config) throws IOException, InterruptedException {
        String layer = run(List.of("sha256sum", directory.resolve("image.tar").toString())).substring(0, 64);
        Files.writeString(directory.resolve("config.json"), """
                {"architecture":"%s","os":"linux","config":{%s},
                 "rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}""".formatted(architecture,
                config.replace('\'', '"'), layer));
        Files.writeString(directory.resolve("manifest.json"), """
                [{"Config":"config.json","RepoTags":["%s"],"Layers":["image.tar"]}]""".formatted(name));
        String archive = directory.resolve("saved.tar").toString();
        run(List.of("tar", "-C", directory.toString(), "-cf", archive, "manifest.json", "config.json", "image.tar"));
        String _ = docker("load", "-i", archive);
    }

    /** Suspends containerd, so that it does not respond until {@link #resume}. */
    void hang() throws IOException, InterruptedException {
        run(List.of("kill", "-STOP", Long.toString(containerdPid())));
    }

    void resume() throws IOException, InterruptedException {
        run(List.of("kill", "-CONT", Long.toString(containerdPid())));
    }

    /** Returns how often the engine has a file open. */
    public long countOpen(Path file) throws IOException {
        Path descriptors = Path.of("/proc", Long.toString(daemon.pid()), "fd");
        long count = 0;
        for (Path descriptor : Directories.list(descriptors)) {
            try {
                count += Files.isSameFile(descriptor, file) ? 1 : 0;
            } catch (NoSuchFileException _) {
                // It was closed after the listing.
            }
        }
        return count;
    }

    private long containerdPid() throws IOException {
        return Long.parseLong(Files.readString(directory.resolve("exec/containerd/containerd.pid")).strip());
    }

    /** Kills the engine to simulate a crash, and restarts it on the same data. */
    void crashAndRestart() throws Exception {
        long containerdPid = containerdPid();
        daemon.destroyForcibly().waitFor();
        // Wait for containerd to die with its parent, so that the new engine does not consider it alive.
        await().atMost(START_TIMEOUT)
                .until(() -> ProcessHandle.of(containerdPid).filter(ProcessHandle::isAlive).isEmpty());
        daemon = launch();
        awaitReady();
    }

    /** Stops the engine gracefully and starts it again, as a service manager does. */
    void restart() throws IOException, InterruptedException {
        daemon.destroy();
        if (!daemon.waitFor(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new IOException("dockerd does not end");
        }
        daemon = launch();
        awaitReady();
    }

    public void stop() throws IOException, InterruptedException {
        stopAndDelete();
        if (!bridge.equals(NO_BRIDGE)) {
            run(List.of(IP, "link", "delete", bridge));
        }
    }

    private void stopAndDelete() throws IOException, InterruptedException {
        daemon.destroy();
        if (!daemon.waitFor(30, TimeUnit.SECONDS)) {
            daemon.destroyForcibly().waitFor();
        }
        unmount();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    private static Optional<String> missingPrerequisite() {
        if (!System.getProperty("user.name").equals("root")) {
            return Optional.of("not root");
        }
        return Stream.of("dockerd", "docker", "tar", "ldd", IP)
                .filter(program -> findExecutable(program).isEmpty())
                .findFirst()
                .map(missing -> missing + " is not installed");
    }

    private static Optional<Path> findExecutable(String program) {
        return Stream
                .concat(Stream.of(System.getenv("PATH").split(File.pathSeparator, -1)), Stream.of("/usr/sbin", "/sbin"))
                .map(path -> Path.of(path, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private Process launch() throws IOException {
        Files.deleteIfExists(directory.resolve("pid"));
        List<String> command =
                new ArrayList<>(List.of(findExecutable("dockerd").orElseThrow().toString(), "-H", address(),
                        "--data-root", directory.resolve("data").toString(), "--exec-root",
                        directory.resolve("exec").toString(),
                        "--pidfile", directory.resolve("pid").toString(), "--bridge", bridge, "--iptables=false",
                        "--ip6tables=false"));
        command.addAll(0, wrapper);
        command.addAll(options);
        return new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
                .start();
    }

    private void awaitReady() {
        try (DockerRuntime probe = new DockerRuntime(address())) {
            await().atMost(START_TIMEOUT).pollInterval(Duration.ofMillis(50)).until(() -> {
                if (!daemon.isAlive()) {
                    throw new IllegalStateException("dockerd ended: " + Files.readString(directory.resolve("log")));
                }
                try {
                    return !probe.describe().version().isEmpty();
                } catch (ContainerRuntimeException e) {
                    return false;
                }
            });
        }
    }

    /** Unmounts the mounts that a crashed engine leaves behind. */
    private void unmount() throws IOException, InterruptedException {
        List<String> mounts = Files.readAllLines(Path.of("/proc/self/mounts")).stream()
                .map(line -> line.split(" ", -1)[1])
                .filter(mount -> mount.startsWith(directory + "/"))
                .toList();
        for (String mount : mounts.reversed()) {
            run(List.of("umount", "-l", mount));
        }
    }

    private void importImage() throws IOException, InterruptedException {
        Path root = Files.createDirectories(directory.resolve("image"));
        for (String program : List.of("sh", "sleep", "stty")) {
            Path file = findExecutable(program).orElseThrow().toRealPath();
            copy(file, root.resolve("bin").resolve(program));
            for (String token : run(List.of("ldd", file.toString())).split("\\s+", -1)) {
                if (token.startsWith("/")) {
                    copy(Path.of(token).toRealPath(), root.resolve(token.substring(1)));
                }
            }
        }
        Path archive = directory.resolve("image.tar");
        run(List.of("tar", "-C", root.toString(), "-cf", archive.toString(), "."));
        run(List.of("docker", "-H", address(), "import", "-c", "ENV PATH=/bin", archive.toString(), IMAGE));
        run(List.of("docker", "-H", address(), "import", "-c", "ENV PATH=/bin", "-c",
                "HEALTHCHECK --interval=100ms --retries=2 CMD " + ContainerRuntimeContract.HEALTH_CHECK,
                archive.toString(),
                IMAGE_WITH_HEALTH_CHECK));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        Files.copy(from, to, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        // Output goes to a file, because a test's timeout cannot interrupt a read from a pipe.
        Path output = Files.createTempFile("mure-command", ".out");
        Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            if (process.waitFor() != 0) {
                throw new IOException(command + ": " + Files.readString(output));
            }
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
            Files.delete(output);
        }
    }
}
