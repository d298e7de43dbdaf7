package dev.mure.lab;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A network that can be cut without root. Managers listen on loopback as ever, where programs reach them whatever is cut. But each node
 * has a hosts file by which it finds the others at an address that it alone uses, and there this JVM passes connections on.
 *
 * <p>
 * A cut holds back bytes and the ends of connections, and what it held arrives when it is healed. That is what TCP makes of packets that
 * vanish: nobody gets an error, and each side has to notice the silence by itself.
 */
public final class RelayNetwork implements Network {

    private static final String LOOPBACK = "127.0.0.1";
    /** Linux has all of 127.0.0.0/8 on its loopback. */
    private static final String SUBNET = "127.77.0.";
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int CONNECT_MILLIS = 60_000;
    private static final String WITH_HOSTS =
            "export MURE_JAVA_OPTS=\"$MURE_JAVA_OPTS -Djdk.net.hosts.file=$0\"; exec \"$@\"";

    private record Direction(String from, String to) {
        Direction back() {
            return new Direction(to, from);
        }
    }

    private final Path directory;
    private final List<String> nodes = new ArrayList<>();
    private final Map<Integer, String> nodesByPort = new HashMap<>();
    private final Set<Direction> cut = new HashSet<>();
    private final Set<Closeable> sockets = new HashSet<>();
    private boolean closed;

    /** @param directory for the hosts files */
    public RelayNetwork(Path directory) {
        this.directory = directory;
    }

    @Override
    public synchronized Host host(String node) {
        if (!nodes.contains(node)) {
            nodes.add(node);
            nodes.forEach(this::writeHosts);
            nodesByPort.forEach((port, to) -> listen(new Direction(node, to), port));
        }
        return new Host(name(node), List.of("sh", "-c", WITH_HOSTS, directory.resolve(node).toString()));
    }

    @Override
    public synchronized void serve(String node, int port) {
        if (nodesByPort.putIfAbsent(port, node) == null) {
            nodes.stream().filter(from -> !from.equals(node)).forEach(from -> listen(new Direction(from, node), port));
        }
    }

    private static String name(String node) {
        return node + ".localhost";
    }

    /** At which that node finds all others. */
    private String relayAddress(String node) {
        return SUBNET + (nodes.indexOf(node) + 1);
    }

    private void writeHosts(String node) {
        try {
            StringBuilder hosts = new StringBuilder();
            for (String other : nodes) {
                hosts.append((other.equals(node) ? LOOPBACK : relayAddress(node)) + " " + name(other) + "\n");
            }
            hosts.append(
                    LOOPBACK + " localhost " + Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).get(0) + "\n");
            // A node that read half of it would remember for a while that a name is unknown.
            Files.move(Files.writeString(directory.resolve(".new"), hosts), directory.resolve(node),
                    StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void listen(Direction direction, int port) {
        try {
            ServerSocket door = own(new ServerSocket());
            door.bind(new InetSocketAddress(relayAddress(direction.from), port));
            Daemons.start("mure-relay", () -> accept(door, direction));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** During a cut further callers wait in the kernel's queue, which has a bound. */
    private void accept(ServerSocket door, Direction direction) {
        try (door) {
            while (true) {
                Socket caller = own(door.accept());
                awaitOpen(direction);
                connect(caller, own(new Socket(Proxy.NO_PROXY)), door.getLocalPort(), direction);
            }
        } catch (IOException e) {
            // The network was closed.
        }
    }

    @SuppressWarnings("AddressSelection") // Just this one, also in a JVM that prefers IPv6.
    private void connect(Socket caller, Socket called, int port, Direction direction) {
        try {
            called.connect(new InetSocketAddress(LOOPBACK, port), CONNECT_MILLIS);
            Daemons.start("mure-relay", () -> pass(caller, called, direction));
            Daemons.start("mure-relay", () -> pass(called, caller, direction.back()));
        } catch (IOException e) {
            release(caller);
            release(called);
        }
    }

    private void pass(Socket from, Socket to, Direction direction) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                awaitOpen(direction);
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException e) {
            // An end like any other.
        }
        awaitOpen(direction);
        // Which ends the way back too: nodes close no connection by halves.
        release(to);
    }

    private synchronized void awaitOpen(Direction direction) {
        try {
            while (cut.contains(direction)) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized <T extends Closeable> T own(T socket) {
        sockets.add(socket);
        if (closed) {
            release(socket);
        }
        return socket;
    }

    private synchronized void release(Closeable socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // It is gone either way.
        }
    }

    @Override
    public synchronized void cut(String from, String to) {
        cut.add(new Direction(from, to));
    }

    @Override
    public synchronized void heal() {
        cut.clear();
        notifyAll();
    }

    @Override
    public synchronized void close() {
        closed = true;
        List.copyOf(sockets).forEach(this::release);
        heal();
    }
}
