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
public record OpenConnections(Path procNet, IntPredicate ports) {

    /** A process that has not accepted its pending connections by then is assumed never to do so. */
    private static final Duration ACCEPT_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration ACCEPT_POLL_INTERVAL = Duration.ofMillis(20);
    /** Longer, because the socket table may be large. */
    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(200);

    /** Captures the local port, the state and, for a listening socket, the length of the accept queue. */
    private static final Pattern SOCKET_LINE = Pattern
            .compile("(?m)^ *\\d+: [0-9A-F]+:([0-9A-F]{4}) [0-9A-F:]+ ([0-9A-F]{2}) [0-9A-F]{8}:([0-9A-F]{8}) ");
    private static final String LISTEN_STATE = "0A";
    /** ESTABLISHED, SYN_RECV and CLOSE_WAIT. */
    private static final Set<String> OPEN_STATES = Set.of("01", "03", "08");

    private record Socket(int port, String state, boolean hasPending) {}

    /**
     * Waits briefly until the process has accepted all pending connections, because those still queued are reset when
     * it exits, even on a graceful shutdown.
     */
    public void awaitAccepted() throws InterruptedException {
        Deadline deadline = Deadline.after(ACCEPT_TIMEOUT);
        while (!isAcceptQueueEmpty() && !deadline.isExpired()) {
            Thread.sleep(ACCEPT_POLL_INTERVAL);
        }
    }

    /**
     * Waits until no client connection is open.
     *
     * @param timeout the maximum wait; re-evaluated at each poll
     */
    public void awaitDrained(Supplier<Duration> timeout) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < timeout.get().toNanos() && !isDrained()) {
            Thread.sleep(DRAIN_POLL_INTERVAL);
        }
    }

    boolean isAcceptQueueEmpty() {
        return sockets().stream().noneMatch(socket -> socket.state.equals(LISTEN_STATE) && socket.hasPending);
    }

    /** True if no inbound connection is open. The process's outbound connections are ignored. */
    boolean isDrained() {
        List<Socket> sockets = sockets();
        Set<Integer> listeningPorts = sockets.stream()
                .filter(socket -> socket.state.equals(LISTEN_STATE))
                .map(Socket::port)
                .collect(Collectors.toSet());
        return sockets.stream()
                .noneMatch(socket -> OPEN_STATES.contains(socket.state) && listeningPorts.contains(socket.port));
    }

    private List<Socket> sockets() {
        return Stream.of("tcp", "tcp6")
                .flatMap(family -> SOCKET_LINE.matcher(read(procNet.resolve(family))).results())
                .map(OpenConnections::parseSocket)
                .filter(socket -> ports.test(socket.port))
                .toList();
    }

    private static Socket parseSocket(MatchResult match) {
        return new Socket(Integer.parseInt(match.group(1), 16), match.group(2), !match.group(3).equals("00000000"));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }
}
