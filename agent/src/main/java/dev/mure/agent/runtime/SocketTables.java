package dev.mure.agent.runtime;

import dev.mure.v1.PortConfig.Protocol;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the kernel's socket tables of a network namespace, for IPv4 and IPv6.
 *
 * <p>The kernel walks the connections of the whole host to print a table, which takes seconds on a busy one. A virtual
 * thread would keep its carrier meanwhile, and a few of them would stop the agent's heartbeats. So platform threads read.
 *
 * @param procNet the network directory of a process, such as {@code /proc/7/net}
 */
public record SocketTables(Path procNet) {

    private static final ExecutorService READERS =
            Executors.newCachedThreadPool(Thread.ofPlatform().name("socket-tables").daemon().factory());

    private static final Pattern LINE = Pattern.compile(" *\\d+: (?<address>[0-9A-F]+):(?<port>[0-9A-F]{4})"
            + " (?<peer>[0-9A-F]+):(?<peerPort>[0-9A-F]{4}) (?<state>[0-9A-F]{2})"
            + " (?<unacknowledged>[0-9A-F]+):(?<queue>[0-9A-F]+) \\S+ \\S+ +\\d+ +\\d+ (?<inode>\\d+)");
    private static final int HEX_DIGITS_PER_INT = 8;

    /** The state of a TCP socket. */
    public enum State {
        LISTENING,
        /** A connection that the process has not closed, or whose last data the peer has not acknowledged. */
        OPEN,
        OTHER
    }

    /**
     * A socket, with its local address and port.
     *
     * @param queued for a listener, the number of connections that it has not accepted yet
     * @param unacknowledged the bytes that were written, and that the peer has not acknowledged
     * @param inode 0 if no process holds the socket
     */
    public record Socket(InetAddress address, int port, InetSocketAddress peer, State state, long queued,
            long unacknowledged, long inode) {}

    /** Returns the listening TCP sockets. They come first in a table, so the slow rest is not read. */
    public List<Socket> listeners() throws IOException, InterruptedException {
        return read("tcp", socket -> socket.state == State.LISTENING, _ -> true);
    }

    /** True if a TCP socket listens on an address other than loopback, where the engine's name server listens. */
    public boolean hasNonLoopbackListener() throws IOException, InterruptedException {
        return listeners().stream().anyMatch(listener -> !listener.address().isLoopbackAddress());
    }

    /** Returns all sockets of the protocol. */
    public List<Socket> sockets(Protocol protocol) throws IOException, InterruptedException {
        return read(protocol == Protocol.UDP ? "udp" : "tcp", _ -> true, _ -> true);
    }

    /** Returns the matching TCP sockets, without keeping the whole table in memory. */
    public List<Socket> connections(Predicate<Socket> filter) throws IOException, InterruptedException {
        return read("tcp", _ -> true, filter);
    }

    private List<Socket> read(String table, Predicate<Socket> takeWhile, Predicate<Socket> filter)
            throws IOException, InterruptedException {
        Future<List<Socket>> result = READERS.submit(() -> {
            List<Socket> sockets = readFile(procNet.resolve(table), takeWhile, filter);
            Path ipv6 = procNet.resolve(table + "6");
            if (Files.exists(ipv6)) {
                sockets.addAll(readFile(ipv6, takeWhile, filter));
            }
            return sockets;
        });
        try {
            return result.get();
        } catch (ExecutionException e) {
            throw new IOException("can't read " + procNet.resolve(table), e.getCause());
        }
    }

    private static List<Socket> readFile(Path file, Predicate<Socket> takeWhile, Predicate<Socket> filter)
            throws IOException {
        List<Socket> sockets = new ArrayList<>();
        try (BufferedReader reader = Files.newBufferedReader(file)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                Matcher fields = LINE.matcher(line);
                if (!fields.lookingAt()) {
                    continue; // The header.
                }
                Socket socket = new Socket(parseAddress(fields.group("address")),
                        Integer.parseInt(fields.group("port"), 16),
                        new InetSocketAddress(parseAddress(fields.group("peer")),
                                Integer.parseInt(fields.group("peerPort"), 16)),
                        parseState(fields.group("state")),
                        Long.parseLong(fields.group("queue"), 16), Long.parseLong(fields.group("unacknowledged"), 16),
                        Long.parseLong(fields.group("inode")));
                if (!takeWhile.test(socket)) {
                    break;
                }
                if (filter.test(socket)) {
                    sockets.add(socket);
                }
            }
        }
        return sockets;
    }

    /** The kernel prints an address as 32-bit integers in host byte order. */
    private static InetAddress parseAddress(String hex) throws UnknownHostException {
        ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
        for (int i = 0; bytes.hasRemaining(); i += HEX_DIGITS_PER_INT) {
            bytes.putInt(Integer.parseUnsignedInt(hex, i, i + HEX_DIGITS_PER_INT, 16));
        }
        return InetAddress.getByAddress(bytes.array());
    }

    private static State parseState(String hex) {
        return switch (hex) {
            case "0A" -> State.LISTENING;
            case "01", "03", "08" -> State.OPEN; // ESTABLISHED, SYN_RECV and CLOSE_WAIT.
            case "04", "09", "0B" -> State.OPEN; // FIN_WAIT1, LAST_ACK and CLOSING.
            default -> State.OTHER;
        };
    }
}
