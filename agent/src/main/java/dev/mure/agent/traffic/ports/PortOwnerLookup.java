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

    private static final Path PROCESSES = Path.of("/proc");
    private static final int LOCAL_ADDRESS = 1;
    private static final int STATE = 3;
    private static final int NUMBER = 9;
    private static final int WORD_DIGITS = 8;
    private static final String LISTENS = "0A";
    /** The inode of a closed connection, which no process owns. */
    private static final String NOBODYS = "0";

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
            sockets.addAll(sockets(PROCESSES.resolve("self/net").resolve(table), port));
        }
        sockets.removeIf(socket -> address.isPresent() && !covers(socket[LOCAL_ADDRESS], address.get()));
        if (sockets.isEmpty()) {
            return Optional.empty();
        }
        boolean oneListens = sockets.stream().anyMatch(socket -> socket[STATE].equals(LISTENS));
        Set<String> names = sockets.stream()
                .filter(socket -> !oneListens || socket[STATE].equals(LISTENS))
                .map(socket -> "socket:[" + socket[NUMBER] + "]")
                .collect(Collectors.toSet());
        return Optional.of(process(names).orElse("another program"));
    }

    /** The kernel prints an address as 32-bit integers in host byte order. */
    private static boolean covers(String local, InetAddress wanted) {
        ByteBuffer bytes = ByteBuffer.allocate(local.indexOf(':') / 2).order(ByteOrder.nativeOrder());
        for (int i = 0; bytes.hasRemaining(); i += WORD_DIGITS) {
            bytes.putInt(Integer.parseUnsignedInt(local, i, i + WORD_DIGITS, 16));
        }
        try {
            InetAddress bound = InetAddress.getByAddress(bytes.array());
            return bound.isAnyLocalAddress() || wanted.isAnyLocalAddress() || bound.equals(wanted);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<String[]> sockets(Path table, int port) {
        String end = String.format(Locale.ROOT, ":%04X", port);
        try {
            return Files.readAllLines(table).stream()
                    .map(line -> line.strip().split("\\s+", -1))
                    .filter(socket -> socket[LOCAL_ADDRESS].endsWith(end) && !socket[NUMBER].equals(NOBODYS))
                    .toList();
        } catch (IOException e) {
            log.debug("The machine's sockets can't be read", e);
            return List.of();
        }
    }

    private static Optional<String> process(Set<String> sockets) {
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROCESSES, "[0-9]*")) {
            for (Path process : processes) {
                if (hasOne(process.resolve("fd"), sockets)) {
                    return Optional.of(Files.readString(process.resolve("comm")).strip() + " (process "
                            + process.getFileName() + ")");
                }
            }
        } catch (IOException e) {
            log.debug("A process has ended", e);
        }
        return Optional.empty();
    }

    private static boolean hasOne(Path files, Set<String> sockets) {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(files)) {
            for (Path file : all) {
                if (sockets.contains(Files.readSymbolicLink(file).toString())) {
                    return true;
                }
            }
        } catch (IOException e) {
            log.trace("It is another user's, or has ended", e);
        }
        return false;
    }
}
