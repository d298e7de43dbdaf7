package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Observes the client connections of a process through the kernel's socket tables. If the tables are unreadable,
 * nothing is awaited.
 *
 * @param procNet the process's network directory, such as {@code /proc/7/net}
 * @param ports matches the ports that belong to the process
 */
public record OpenConnections(Path net, IntPredicate ports) {

    /** A process that has not accepted its pending connections by then is assumed never to do so. */
    private static final Duration ACCEPTING = Duration.ofSeconds(3);
    private static final Duration SHORT_LOOK = Duration.ofMillis(20);
    /** Longer, because the socket table may be large. */
    private static final Duration LOOK = Duration.ofMillis(200);

    /** Captures the local port, the state and, for a listening socket, the length of the accept queue. */
    private static final Pattern SOCKET = Pattern
            .compile("(?m)^ *\\d+: [0-9A-F]+:([0-9A-F]{4}) [0-9A-F:]+ ([0-9A-F]{2}) [0-9A-F]{8}:([0-9A-F]{8}) ");
    private static final String LISTENS = "0A";
    /** ESTABLISHED, SYN_RECV and CLOSE_WAIT. */
    private static final Set<String> OPEN = Set.of("01", "03", "08");

    private record Socket(int port, String state, boolean hasWaiting) {}

    /**
     * Waits briefly until the process has accepted all pending connections, because those still queued are reset when
     * it exits, even on a graceful shutdown.
     */
    public void awaitAccepted() throws InterruptedException {
        Deadline end = Deadline.in(ACCEPTING);
        while (!areAccepted() && !end.isOver()) {
            Thread.sleep(SHORT_LOOK);
        }
    }

    /**
     * Waits until no client connection is open.
     *
     * @param timeout the maximum wait; re-evaluated at each poll
     */
    public void awaitNone(Supplier<Duration> limit) throws InterruptedException {
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < limit.get().toNanos() && !areNone()) {
            Thread.sleep(LOOK);
        }
    }

    boolean areAccepted() {
        return sockets().stream().noneMatch(socket -> socket.state.equals(LISTENS) && socket.hasWaiting);
    }

    /** True if no inbound connection is open. The process's outbound connections are ignored. */
    boolean areNone() {
        List<Socket> sockets = sockets();
        Set<Integer> doors = sockets.stream()
                .filter(socket -> socket.state.equals(LISTENS))
                .map(Socket::port)
                .collect(Collectors.toSet());
        return sockets.stream().noneMatch(socket -> OPEN.contains(socket.state) && doors.contains(socket.port));
    }

    private List<Socket> sockets() {
        return Stream.of("tcp", "tcp6")
                .flatMap(family -> SOCKET.matcher(read(net.resolve(family))).results())
                .map(OpenConnections::socket)
                .filter(socket -> ports.test(socket.port))
                .toList();
    }

    private static Socket socket(MatchResult found) {
        return new Socket(Integer.parseInt(found.group(1), 16), found.group(2), !found.group(3).equals("00000000"));
    }

    private static String read(Path list) {
        try {
            return Files.readString(list);
        } catch (IOException e) {
            return "";
        }
    }
}
