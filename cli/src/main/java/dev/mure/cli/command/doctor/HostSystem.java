package dev.mure.cli.command.doctor;

import dev.mure.docker.ByteSize;
import dev.mure.node.NodeAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
    private static final long LEAST_DISK = 2L << 30;
    private static final int CONNECT_MILLIS = 3_000;

    Diagnosis system() {
        String name = System.getProperty("os.name");
        return name.equals("Linux")
                ? Diagnosis.well("system", "Linux " + System.getProperty("os.version") + " on "
                        + System.getProperty("os.arch"))
                : new Diagnosis("system", name + " can be a client, not a node",
                        "install Mure on a machine with Linux");
    }

    /** Checks the container engine by requesting its version, as any client does. */
    Diagnosis engine(Path socket) {
        Path file = inRoot(socket);
        if (!Files.exists(file)) {
            return new Diagnosis("engine", "there is no container engine at " + socket,
                    new PackageManager(root).install("docker.io")
                            + "; or run plain processes: 'mure swarm init --runtime process'");
        }
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(file));
            channel.write(ByteBuffer
                    .wrap("GET /version HTTP/1.0\r\nHost: docker\r\n\r\n".getBytes(StandardCharsets.US_ASCII)));
            ByteArrayOutputStream answer = new ByteArrayOutputStream();
            ByteBuffer part = ByteBuffer.allocate(4096);
            while (channel.read(part) >= 0) {
                answer.write(part.array(), 0, part.position());
                part.clear();
            }
            Matcher version = VERSION.matcher(answer.toString(StandardCharsets.UTF_8));
            return version.find()
                    ? engineVersion(version.group(1), socket)
                    : new Diagnosis("engine", "what answers at " + socket + " is no container engine",
                            "'systemctl status docker' says whether the engine runs; end what else listens there");
        } catch (IOException e) {
            return Files.isWritable(file)
                    ? new Diagnosis("engine", "nobody answers at " + socket, "systemctl start docker")
                    : new Diagnosis("engine", "this user may not open " + socket,
                            "run this as root, as the agent does");
        }
    }

    /** Reports an engine newer than the tested ones as a note, not as a problem, because it most likely works. */
    static Diagnosis engineVersion(String version, Path socket) {
        Matcher major = MAJOR.matcher(version);
        boolean untested = major.lookingAt() && Integer.parseInt(major.group(1)) > NEWEST_TESTED_ENGINE;
        return Diagnosis.well("engine", "version " + version + " answers at " + socket + (untested
                ? "; it is newer than any that this release was tested with (up to " + NEWEST_TESTED_ENGINE + ")"
                : ""));
    }

    /** Checks for the cgroup controllers that the kernel needs to enforce the resource limits of tasks. */
    Diagnosis limits() {
        Path groups = inRoot(Path.of("/sys/fs/cgroup"));
        List<String> missing = new ArrayList<>();
        for (String controller : List.of("cpu", "memory")) {
            if (!Files.exists(groups.resolve(controller)) && !controllers(groups).contains(controller)) {
                missing.add(controller);
            }
        }
        return missing.isEmpty()
                ? Diagnosis.well("limits", "the kernel can limit CPUs and memory")
                : new Diagnosis("limits", "the kernel can't limit " + String.join(" and ", missing),
                        "start it with cgroup_enable=memory; until then limits of services don't hold here");
    }

    private static List<String> controllers(Path groups) {
        try {
            return List.of(Files.readString(groups.resolve("cgroup.controllers")).strip().split(" "));
        } catch (IOException e) {
            return List.of();
        }
    }

    Diagnosis disk(Path directory) {
        Path there = inRoot(directory);
        while (!Files.exists(there) && there.getParent() != null) {
            there = there.getParent();
        }
        long free = there.toFile().getUsableSpace();
        String words = ByteSize.print(free) + " are free for " + directory;
        return free >= LEAST_DISK
                ? Diagnosis.well("disk", words)
                : new Diagnosis("disk", words, "make room: a manager ends when its disk is full");
    }

    /** Checks that the clock is synchronized, because certificates are valid only for a period of time. */
    Diagnosis clock() {
        try {
            Process asked = new ProcessBuilder("timedatectl", "show", "--property=NTPSynchronized", "--value")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String said = new String(asked.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
            return said.equals("no")
                    ? new Diagnosis("clock", "nobody sets it", new PackageManager(root).install("chrony"))
                    : Diagnosis.well("clock",
                            said.equals("yes") ? "is set by the network's time" : "not known who sets it");
        } catch (IOException e) {
            return Diagnosis.well("clock", "not known who sets it");
        }
    }

    /**
     * Checks that a port is free, unless this host is already a node.
     *
     * @param purpose a description of the port's listener
     */
    static Diagnosis port(int port, String use, boolean isNode) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(port));
            return Diagnosis.well("port " + port, "is free for " + use);
        } catch (IOException e) {
            return isNode
                    ? Diagnosis.well("port " + port, "is in use: this machine is a node")
                    : new Diagnosis("port " + port, "is needed for " + use + " and in use by another program",
                            "'ss -ltnp sport = :" + port + "' says by which; end it");
        }
    }

    static Diagnosis reach(String what, NodeAddress address) {
        String why = "its name is not known";
        try {
            for (InetSocketAddress place : address.lookUp()) {
                try (Socket socket = new Socket()) {
                    socket.connect(place, CONNECT_MILLIS);
                    return Diagnosis.well(what, "answers at " + address);
                } catch (IOException e) {
                    why = String.valueOf(e.getMessage());
                }
            }
        } catch (UnknownHostException e) {
            // Already the initial value of the reason.
        }
        return new Diagnosis(what, "can't be reached at " + address + " (" + why + ")",
                "start it, or let TCP port " + address.port() + " through the firewalls in between");
    }

    private Path inRoot(Path path) {
        return root.resolve(path.toString().substring(1));
    }
}
