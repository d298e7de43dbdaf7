package dev.mure.it.docker;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Network;
import dev.mure.lab.internal.LoopDisk;
import dev.mure.lab.internal.TestDirectory;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A container engine with the test images: a private {@code dockerd} or, if the system property {@code mure.docker} is
 * {@code host}, the engine at {@code DOCKER_HOST}. {@code mure.docker.api} sets the minimum API version, and
 * {@code mure.docker.store=containerd} enables the containerd image store.
 */
public final class DockerEngine implements AutoCloseable {

    private static final Duration START_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    /**
     * Implements {@link Trait#NO_CONTROLLERS}: mounts a cgroup tree whose root has no controllers, visible only to the
     * engine.
     */
    private static final String HIDE_CONTROLLERS_SCRIPT = """
            mount -t cgroup2 none /sys/fs/cgroup &&
            mkdir -p "/sys/fs/cgroup/$1/root" &&
            mount --bind "/sys/fs/cgroup/$1/root" /sys/fs/cgroup &&
            shift && exec "$@"
            """;
    /** Name of the only GPU that the engine advertises. */
    public static final String GPU = "gpu-a";
    private static final String LIVE_RESTORE = "--live-restore";
    private static final String REMOVE_CGROUPS_SCRIPT = """
            mount -t cgroup2 none /sys/fs/cgroup &&
            find "/sys/fs/cgroup/$1" -depth -type d -exec rmdir {} +
            """;
    /** Directories to search after the PATH. */
    private static final String FALLBACK_PATH = "/usr/bin:/usr/sbin:/usr/local/bin";
    /** Runs the newer engine, and installs it first if necessary. Relative to this module's directory. */
    private static final Path NEWER_DOCKERD = Path.of("newer-engine/dockerd").toAbsolutePath();

    /** Optional engine settings. An engine with any of them is always a private daemon. */
    public enum Trait {
        /** Containers keep running while the daemon is down. */
        LIVE_RESTORE,
        /** The engine has no cgroup controllers, so it cannot enforce resource limits. */
        NO_CONTROLLERS,
        /** The engine has {@code docker0}, like a user's engine. Only effective on a separate host. */
        DEFAULT_BRIDGE,
        /** The engine is the newer one, and stores its images in containerd. */
        CONTAINERD_STORE,
        /** Its data directory is a {@link #disk} of its own. */
        OWN_DISK
    }

    private final Path socket;
    private final @Nullable PrivateDaemon daemon;

    private DockerEngine(Path socket, @Nullable PrivateDaemon daemon) {
        this.socket = socket;
        this.daemon = daemon;
    }

    /** Returns a one-line reason why no engine is available to the tests, or empty if one is. */
    public static Optional<String> unavailableReason() {
        if (mode().equals("host")) {
            return hostSocket().isPresent()
                    ? Optional.empty()
                    : Optional.of("mure.docker=host, but DOCKER_HOST names no unix:// socket");
        }
        if (!"root".equals(System.getProperty("user.name"))) {
            return Optional.of("a private dockerd needs root");
        }
        if (findDockerd().isEmpty()) {
            return Optional.of("dockerd is not installed");
        }
        if (HostImages.redis().isEmpty()) {
            return Optional.of("redis-server, which the images are made of, is not installed");
        }
        return Optional.empty();
    }

    /**
     * Returns true if a missing engine is a test failure: the system property {@code mure.docker} is {@code required}
     * or {@code host}.
     */
    public static boolean isRequired() {
        return !mode().isEmpty();
    }

    /** Starts an engine and creates the test images. */
    public static DockerEngine start(Trait... traits) {
        requireAvailable();
        return withImages(mode().equals("host") && traits.length == 0
                ? new DockerEngine(hostSocket().orElseThrow(), null)
                : of(PrivateDaemon.start(findDockerd().orElseThrow(), List.of(traits), List.of())));
    }

    /** Starts an engine on a separate host, where its containers can use networks. */
    public static DockerEngine start(Network.Host host, Trait... traits) {
        requireAvailable();
        return withImages(of(PrivateDaemon.start(findDockerd().orElseThrow(), List.of(traits), host.launcher())));
    }

    private static void requireAvailable() {
        unavailableReason().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
    }

    private static DockerEngine withImages(DockerEngine engine) {
        try {
            String requiredVersion = System.getProperty("mure.docker.api", "1.0");
            if (engine.api().minorVersion() < EngineApi.parseMinorVersion(requiredVersion)) {
                throw new IllegalStateException(
                        "the first dockerd in the PATH is too old: API " + requiredVersion + " is asked for");
            }
            HostImages.createRedis(engine.api());
            return engine;
        } catch (Throwable e) {
            engine.close();
            throw e;
        }
    }

    private static DockerEngine of(PrivateDaemon daemon) {
        return new DockerEngine(daemon.socket(), daemon);
    }

    public Path socket() {
        return socket;
    }

    /** Returns the directory with the data of a volume of the private daemon. */
    public Path volumePath(String volume) {
        return socket.resolveSibling("data/volumes/" + volume + "/_data");
    }

    /** Requires {@link Trait#OWN_DISK}. */
    public LoopDisk disk() {
        return Objects.requireNonNull(daemon).disk.orElseThrow();
    }

    /** Returns a client that calls the engine directly, bypassing Mure. */
    public EngineApi api() {
        return new EngineApi(socket);
    }

    /**
     * Returns the API calls that the engine has received, in order; always empty for the engine at {@code DOCKER_HOST}.
     */
    public List<EngineCall> calls() {
        return daemon == null ? List.of() : daemon.calls();
    }

    /** Returns the process id of the private daemon. */
    public long pid() {
        return Objects.requireNonNull(daemon).process.pid();
    }

    /** Sends SIGKILL to the private daemon and waits until it has exited. */
    public void kill() {
        Objects.requireNonNull(daemon).kill();
    }

    /** Kills the daemon and its containers as a power failure would: only the data on disk survives. */
    public void simulatePowerFailure() {
        Objects.requireNonNull(daemon).simulatePowerFailure();
    }

    /** Restarts the daemon with its existing data. */
    public void restart() {
        Objects.requireNonNull(daemon).restart();
    }

    @Override
    public void close() {
        if (daemon == null) {
            EngineApi api = api();
            api.containers(EngineContainer.TASK_LABEL).forEach(container -> api.remove(container.id()));
        } else {
            daemon.close();
        }
    }

    /** Returns true if the engine for {@link Trait#CONTAINERD_STORE} is installed. */
    public static boolean hasNewerEngine() {
        String root = System.getenv().getOrDefault("NEWER_ENGINE", "/var/tmp/mure-newer-engine");
        return Files.isExecutable(Path.of(root, "usr/sbin/dockerd"));
    }

    /** Returns true if engines store their images in containerd, as Engine 29 does by default. */
    public static boolean usesContainerdStore() {
        return System.getProperty("mure.docker.store", "").equals("containerd");
    }

    private static String mode() {
        return System.getProperty("mure.docker", "");
    }

    private static Optional<Path> hostSocket() {
        return Optional.ofNullable(System.getenv("DOCKER_HOST")).filter(host -> host.startsWith("unix://"))
                .map(host -> Path.of(host.substring("unix://".length())));
    }

    private static Optional<Path> findDockerd() {
        return find("dockerd");
    }

    /** Returns true if the {@code docker} CLI is installed. */
    public static boolean hasClient() {
        return find("docker").isPresent();
    }

    /** Returns the path of the {@code docker} CLI. */
    public static Path client() {
        return find("docker").orElseThrow();
    }

    private static Optional<Path> find(String program) {
        return Stream.of((System.getenv("PATH") + File.pathSeparator + FALLBACK_PATH).split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** A daemon that the tests started, with all its files in one directory. */
    private static final class PrivateDaemon implements AutoCloseable {

        private final TestDirectory directory;
        private final Path log;
        private final List<String> command;
        private Process process;
        private final Optional<LoopDisk> disk;
        private boolean killed;
        private final Thread shutdownHook = new Thread(this::stop, "stop-dockerd");

        private PrivateDaemon(TestDirectory directory, Path log, List<String> command, Optional<LoopDisk> disk) {
            this.disk = disk;
            this.directory = directory;
            this.log = log;
            this.command = command;
            this.process = launch();
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        }

        /**
         * @param launcher the command prefix that runs a program on the daemon's separate host; empty for the real host
         */
        static PrivateDaemon start(Path program, List<Trait> traits, List<String> launcher) {
            TestDirectory directory = TestDirectory.create();
            List<String> command = new ArrayList<>(launcher);
            if (traits.contains(Trait.NO_CONTROLLERS)) {
                command.addAll(inMountNamespace(HIDE_CONTROLLERS_SCRIPT, directory));
            }
            boolean containerd = traits.contains(Trait.CONTAINERD_STORE);
            // The debug log records every API call.
            command.addAll(List.of((containerd ? NEWER_DOCKERD : program).toString(),
                    "--host", "unix://" + directory.path().resolve("docker.sock"),
                    "--data-root", directory.path().resolve("data").toString(),
                    "--exec-root", directory.path().resolve("exec").toString(),
                    "--pidfile", directory.path().resolve("pid").toString(),
                    "--config-file", writeConfiguration(directory, containerd || usesContainerdStore()).toString(),
                    "--log-level", "debug", "--node-generic-resource", "gpu=" + GPU));
            if (launcher.isEmpty() || !traits.contains(Trait.DEFAULT_BRIDGE)) {
                command.addAll(List.of("--bridge", "none"));
            }
            if (launcher.isEmpty()) {
                // Leave the real host's packet filter alone; most tests need no network.
                command.addAll(List.of("--iptables=false", "--ip-forward=false"));
            }
            if (traits.contains(Trait.LIVE_RESTORE)) {
                command.add(LIVE_RESTORE);
            }
            Optional<LoopDisk> disk = traits.contains(Trait.OWN_DISK)
                    ? Optional.of(LoopDisk.mount(directory.subdirectory("data"), 1L << 30))
                    : Optional.empty();
            PrivateDaemon daemon = new PrivateDaemon(directory, directory.path().resolve("dockerd.log"), command, disk);
            daemon.awaitReady();
            return daemon;
        }

        private static List<String> inMountNamespace(String script, TestDirectory directory) {
            return List.of("unshare", "--mount", "sh", "-c", script, "sh", directory.path().getFileName().toString());
        }

        private Process launch() {
            try {
                return new ProcessBuilder(command).redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void kill() {
            // containerd dies with dockerd. Wait for that too, so that the next daemon does not consider it alive.
            long containerd = Long.parseLong(read(directory.path().resolve("exec/containerd/containerd.pid")).strip());
            killed = true;
            process.destroyForcibly();
            await("dockerd has exited").atMost(STOP_TIMEOUT).pollInterval(Duration.ofMillis(50))
                    .until(() -> !process.isAlive()
                            && ProcessHandle.of(containerd).filter(ProcessHandle::isAlive).isEmpty());
        }

        void simulatePowerFailure() {
            String execRoot = directory.path().resolve("exec").toString();
            List<ProcessHandle> containers = ProcessHandle.allProcesses()
                    .filter(shim -> shim.info().command().orElse("").contains("containerd-shim")
                            && shim.info().commandLine().orElse("").contains(execRoot))
                    .flatMap(shim -> Stream.concat(Stream.of(shim), shim.descendants()))
                    .toList();
            kill();
            containers.forEach(ProcessHandle::destroyForcibly);
            await("its containers are gone").atMost(STOP_TIMEOUT).pollInterval(Duration.ofMillis(50))
                    .until(() -> containers.stream().noneMatch(ProcessHandle::isAlive));
            try {
                unmount();
                new ProcessBuilder("rm", "-rf", execRoot, directory.path().resolve("pid").toString()).inheritIO()
                        .start()
                        .waitFor();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            }
        }

        private void unmount() throws IOException, InterruptedException {
            for (String mount : mounts()) {
                new ProcessBuilder("umount", "-l", mount).inheritIO().start().waitFor();
            }
        }

        void restart() {
            killed = false;
            process = launch();
            awaitReady();
        }

        /** Writes a separate configuration, because the host's daemon.json is meant for the host's daemon. */
        private static Path writeConfiguration(TestDirectory directory, boolean containerdStore) {
            try {
                return Files.writeString(directory.path().resolve("daemon.json"), containerdStore
                        ? "{\"features\": {\"containerd-snapshotter\": true}}\n"
                        : "{}\n");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void awaitReady() {
            EngineApi api = new EngineApi(socket());
            try {
                await("dockerd responds").atMost(START_TIMEOUT).pollInterval(Duration.ofMillis(100))
                        .until(() -> !process.isAlive() || api.isReachable());
                if (!process.isAlive()) {
                    throw new IllegalStateException("dockerd did not start");
                }
            } catch (RuntimeException e) {
                String output = read(log);
                close();
                throw new IllegalStateException(e.getMessage() + "; it wrote:\n" + output, e);
            }
        }

        List<EngineCall> calls() {
            return read(log).lines().flatMap(line -> EngineCall.parse(line).stream()).toList();
        }

        Path socket() {
            return directory.path().resolve("docker.sock");
        }

        @Override
        public void close() {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
            stop();
            directory.close();
        }

        /** With live restore, the containers would otherwise outlive the daemon, whatever the outcome of the test. */
        private void removeContainers() {
            if (killed) {
                restart();
            }
            EngineApi api = new EngineApi(socket());
            if (api.isReachable()) {
                api.containers(EngineContainer.TASK_LABEL).forEach(container -> api.remove(container.id()));
            }
        }

        /** Stops the daemon, which stops its containers and containerd itself but may leave mounts behind. */
        private void stop() {
            disk.ifPresent(LoopDisk::resume);
            if (command.contains(LIVE_RESTORE)) {
                removeContainers();
            }
            process.destroy();
            try {
                if (!process.waitFor(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                    process.destroyForcibly().waitFor();
                }
                unmount();
                if (command.contains(HIDE_CONTROLLERS_SCRIPT)) {
                    new ProcessBuilder(inMountNamespace(REMOVE_CGROUPS_SCRIPT, directory)).inheritIO().start()
                            .waitFor();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            }
        }

        /** Returns the mount points below the daemon's directory, deepest first. */
        private List<String> mounts() throws IOException {
            try (Stream<String> lines = Files.lines(Path.of("/proc/self/mounts"), StandardCharsets.UTF_8)) {
                return lines.map(line -> line.split(" ")[1]).filter(point -> point.startsWith(directory.path() + "/"))
                        .toList().reversed();
            }
        }

        private static String read(Path log) {
            try {
                return Files.readString(log);
            } catch (IOException e) {
                return e.toString();
            }
        }
    }
}
