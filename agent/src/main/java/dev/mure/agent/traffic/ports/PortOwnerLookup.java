package dev.mure.agent.traffic.ports;

import dev.mure.v1.PortConfig.Protocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the process on this host that uses a port, either as a listener or as the source port of a connection. */
final class PortOwnerLookup {

    private static final Logger log = LoggerFactory.getLogger(PortOwnerLookup.class);

    private static final Path PROC = Path.of("/proc");
    private static final int LOCAL_ADDRESS = 1;
    private static final int STATE = 3;
    private static final int INODE = 9;
    private static final int HEX_DIGITS_PER_INT = 8;
    private static final String LISTEN_STATE = "0A";
    /** The inode of a closed connection, which no process owns. */
    private static final String NO_INODE = "0";

    private PortOwnerLookup() {}

    /**
     * Describes the process that uses a port; empty if none does. The process cannot be named if it belongs to another
     * user and the agent is not root.
     *
     * @param address the desired address, because the agent itself may use the port at other addresses; empty for all
     *     addresses
     */
    static Optional<String> of(Protocol protocol, int port, Optional<InetAddress> address) {
        List<String[]> sockets = new ArrayList<>();
        for (String table : protocol == Protocol.UDP ? List.of("udp", "udp6") : List.of("tcp", "tcp6")) {
            sockets.addAll(readSockets(PROC.resolve("self/net").resolve(table), port));
        }
        sockets.removeIf(socket -> address.isPresent() && !overlaps(socket[LOCAL_ADDRESS], address.get()));
        if (sockets.isEmpty()) {
            return Optional.empty();
        }
        boolean hasListener = sockets.stream().anyMatch(socket -> socket[STATE].equals(LISTEN_STATE));
        Set<String> socketLinks = sockets.stream()
                .filter(socket -> !hasListener || socket[STATE].equals(LISTEN_STATE))
                .map(socket -> "socket:[" + socket[INODE] + "]")
                .collect(Collectors.toSet());
        return Optional.of(findOwner(socketLinks).orElse("another program"));
    }

    /** The kernel prints an address as 32-bit integers in host byte order. */
    private static boolean overlaps(String local, InetAddress desired) {
        ByteBuffer bytes = ByteBuffer.allocate(local.indexOf(':') / 2).order(ByteOrder.nativeOrder());
        for (int i = 0; bytes.hasRemaining(); i += HEX_DIGITS_PER_INT) {
            bytes.putInt(Integer.parseUnsignedInt(local, i, i + HEX_DIGITS_PER_INT, 16));
        }
        try {
            InetAddress bound = InetAddress.getByAddress(bytes.array());
            return bound.isAnyLocalAddress() || desired.isAnyLocalAddress() || bound.equals(desired);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<String[]> readSockets(Path table, int port) {
        String portSuffix = String.format(Locale.ROOT, ":%04X", port);
        try {
            return Files.readAllLines(table).stream()
                    .map(line -> line.strip().split("\\s+", -1))
                    .filter(socket -> socket[LOCAL_ADDRESS].endsWith(portSuffix) && !socket[INODE].equals(NO_INODE))
                    .toList();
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
