package dev.mure.agent.traffic.ports;

import dev.mure.agent.runtime.SocketTables;
import dev.mure.agent.runtime.SocketTables.Socket;
import dev.mure.agent.runtime.SocketTables.State;
import dev.mure.v1.PortConfig.Protocol;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the process on this host that uses a port, either as a listener or as the source port of a connection. */
final class PortOwnerLookup {

    private static final Logger log = LoggerFactory.getLogger(PortOwnerLookup.class);

    private static final Path PROC = Path.of("/proc");

    private PortOwnerLookup() {}

    /**
     * Describes the process that uses a port; empty if none does. The process cannot be named if it belongs to another
     * user and the agent is not root.
     *
     * @param address the desired address, because the agent itself may use the port at other addresses; empty for all
     *     addresses
     */
    static Optional<String> of(Protocol protocol, int port, Optional<InetAddress> address) throws InterruptedException {
        List<Socket> sockets = readSockets(protocol).stream()
                .filter(socket -> socket.port() == port && socket.inode() != 0)
                .filter(socket -> address.isEmpty() || overlaps(socket.address(), address.get()))
                .toList();
        if (sockets.isEmpty()) {
            return Optional.empty();
        }
        boolean hasListener = sockets.stream().anyMatch(socket -> socket.state() == State.LISTENING);
        Set<String> socketLinks = sockets.stream()
                .filter(socket -> !hasListener || socket.state() == State.LISTENING)
                .map(socket -> "socket:[" + socket.inode() + "]")
                .collect(Collectors.toSet());
        return Optional.of(findOwner(socketLinks).orElse("another program"));
    }

    private static boolean overlaps(InetAddress bound, InetAddress desired) {
        return bound.isAnyLocalAddress() || desired.isAnyLocalAddress() || bound.equals(desired);
    }

    private static List<Socket> readSockets(Protocol protocol) throws InterruptedException {
        try {
            return new SocketTables(PROC.resolve("self/net")).sockets(protocol);
        } catch (IOException e) {
            log.debug("Cannot read the host's sockets", e);
            return List.of();
        }
    }

    private static Optional<String> findOwner(Set<String> sockets) {
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                if (holdsAny(process.resolve("fd"), sockets)) {
                    return Optional.of(Files.readString(process.resolve("comm")).strip() + " (process "
                            + process.getFileName() + ")");
                }
            }
        } catch (IOException e) {
            log.debug("Process exited during the lookup", e);
        }
        return Optional.empty();
    }

    private static boolean holdsAny(Path fdDirectory, Set<String> sockets) {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(fdDirectory)) {
            for (Path file : descriptors) {
                if (sockets.contains(Files.readSymbolicLink(file).toString())) {
                    return true;
                }
            }
        } catch (IOException e) {
            log.trace("Process belongs to another user or has exited", e);
        }
        return false;
    }
}
