package dev.mure.cli.command.doctor;

import dev.mure.docker.text.ByteSize;
import dev.mure.node.CommandResult;
import dev.mure.node.NodeAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the host on which the command runs.
 *
 * @param root the root of the host's file system
 */
record HostSystem(Path root) {
    private static final Pattern VERSION = Pattern.compile("\"Version\" *: *\"([^\"]+)\"");
    private static final Pattern MAJOR = Pattern.compile("v?(\\d{1,4})\\.");
    /** The major version of {@code integration-tests/newer-engine}; docs/install.md names it too. */
    private static final int NEWEST_TESTED_ENGINE = 28;
    private static final long MIN_FREE_DISK_BYTES = 2L << 30;
    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    Diagnosis checkSystem() {
        String name = System.getProperty("os.name");
        return name.equals("Linux")
                ? Diagnosis.ok("system", "Linux " + System.getProperty("os.version") + " on "
                        + System.getProperty("os.arch"))
                : new Diagnosis("system", name + " can be a client, not a node",
                        "install Mure on a Linux machine");
    }

    /** Checks the container engine by requesting its version, as any client does. */
    Diagnosis checkEngine(Path socket) {
        return checkEngine(socket, RESPONSE_TIMEOUT);
    }

    Diagnosis checkEngine(Path socket, Duration timeout) {
        Path file = inRoot(socket);
        if (!Files.exists(file)) {
            return new Diagnosis("engine", "there is no container engine at " + socket,
                    new PackageManager(root).installCommand("docker.io")
                            + "; or run plain processes: 'mure swarm init --runtime process'");
        }
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            closeAfter(timeout, channel);
            channel.connect(UnixDomainSocketAddress.of(file));
            channel.write(ByteBuffer
                    .wrap("GET /version HTTP/1.0\r\nHost: docker\r\n\r\n".getBytes(StandardCharsets.US_ASCII)));
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(4096);
            while (channel.read(buffer) >= 0) {
                response.write(buffer.array(), 0, buffer.position());
                buffer.clear();
            }
            Matcher version = VERSION.matcher(response.toString(StandardCharsets.UTF_8));
            return version.find()
                    ? checkEngineVersion(version.group(1), socket)
                    : new Diagnosis("engine", "the process listening at " + socket + " is not a container engine",
                            "'systemctl status docker' shows whether the engine is running; stop the other process");
        } catch (ClosedChannelException e) {
            return new Diagnosis("engine", "the engine at " + socket + " does not respond", "systemctl restart docker");
        } catch (IOException e) {
            return Files.isWritable(file)
                    ? new Diagnosis("engine", "no response at " + socket, "systemctl start docker")
                    : new Diagnosis("engine", "this user has no permission to open " + socket,
                            "run this as root, as the agent does");
        }
    }

    /** Unix domain sockets have no timeouts, but closing the channel ends a blocked call. */
    private static void closeAfter(Duration timeout, SocketChannel channel) {
        CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS).execute(() -> {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Reports an engine newer than the tested ones as a note, not as a problem, because it most likely works. */
    static Diagnosis checkEngineVersion(String version, Path socket) {
        Matcher major = MAJOR.matcher(version);
        boolean untested = major.lookingAt() && Integer.parseInt(major.group(1)) > NEWEST_TESTED_ENGINE;
        return Diagnosis.ok("engine", "version " + version + " responds at " + socket + (untested
                ? "; it is newer than any that this release was tested with (up to " + NEWEST_TESTED_ENGINE + ")"
                : ""));
    }

    /** Checks for the cgroup controllers that the kernel needs to enforce the resource limits of tasks. */
    Diagnosis checkLimits() {
        Path cgroupRoot = inRoot(Path.of("/sys/fs/cgroup"));
        List<String> missing = new ArrayList<>();
        for (String controller : List.of("cpu", "memory")) {
            if (!Files.exists(cgroupRoot.resolve(controller)) && !readControllers(cgroupRoot).contains(controller)) {
                missing.add(controller);
            }
        }
        return missing.isEmpty()
                ? Diagnosis.ok("limits", "the kernel can limit CPUs and memory")
                : new Diagnosis("limits", "the kernel can't limit " + String.join(" and ", missing),
                        "boot with cgroup_enable=memory; until then service limits are not enforced here");
    }

    private static List<String> readControllers(Path cgroupRoot) {
        try {
            return List.of(Files.readString(cgroupRoot.resolve("cgroup.controllers")).strip().split(" "));
        } catch (IOException e) {
            return List.of();
        }
    }

    Diagnosis checkDisk(Path directory) {
        Path existing = inRoot(directory);
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        long free = existing.toFile().getUsableSpace();
        String message = ByteSize.format(free) + " are free for " + directory;
        return free >= MIN_FREE_DISK_BYTES
                ? Diagnosis.ok("disk", message)
                : new Diagnosis("disk", message, "free up space: a manager exits when its disk is full");
    }

    /** Checks that the clock is synchronized, because certificates are valid only for a period of time. */
    Diagnosis checkClock() {
        try {
            ProcessBuilder command = new ProcessBuilder("timedatectl", "show", "--property=NTPSynchronized", "--value")
                    .redirectError(ProcessBuilder.Redirect.DISCARD);
            String output = CommandResult.run(command, RESPONSE_TIMEOUT).output().strip();
            return output.equals("no")
                    ? new Diagnosis("clock", "is not synchronized", new PackageManager(root).installCommand("chrony"))
                    : Diagnosis.ok("clock",
                            output.equals("yes") ? "is synchronized with NTP" : "synchronization status unknown");
        } catch (IOException | TimeoutException e) {
            return Diagnosis.ok("clock", "not known who sets it");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Diagnosis.ok("clock", "synchronization status unknown");
        }
    }

    /**
     * Checks that a port is free, unless this host is already a node.
     *
     * @param purpose a description of the port's listener
     */
    static Diagnosis checkPort(int port, String purpose, boolean isNode) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(port));
            return Diagnosis.ok("port " + port, "is free for " + purpose);
        } catch (IOException e) {
            return isNode
                    ? Diagnosis.ok("port " + port, "is in use: this machine is a node")
                    : new Diagnosis("port " + port, "is needed for " + purpose + " and in use by another program",
                            "'ss -ltnp sport = :" + port + "' shows which; stop that program");
        }
    }

    static Diagnosis checkReachable(String subject, NodeAddress address) {
        String reason = "unknown host";
        try {
            for (InetSocketAddress resolved : address.resolve()) {
                try (Socket socket = new Socket()) {
                    socket.connect(resolved, CONNECT_TIMEOUT_MILLIS);
                    return Diagnosis.ok(subject, "responds at " + address);
                } catch (IOException e) {
                    reason = String.valueOf(e.getMessage());
                }
            }
        } catch (UnknownHostException e) {
            // Already the initial value of the reason.
        }
        return new Diagnosis(subject, "can't be reached at " + address + " (" + reason + ")",
                "start it, or allow TCP port " + address.port() + " through the firewalls in between");
    }

    private Path inRoot(Path path) {
        return root.resolve(path.toString().substring(1));
    }
}
