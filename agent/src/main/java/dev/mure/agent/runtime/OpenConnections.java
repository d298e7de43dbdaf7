package dev.mure.agent.runtime;

import dev.mure.agent.runtime.SocketTables.Socket;
import dev.mure.agent.runtime.SocketTables.State;
import dev.mure.node.Deadline;
import dev.mure.v1.PortConfig.Protocol;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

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

    boolean isAcceptQueueEmpty() throws InterruptedException {
        try {
            return new SocketTables(procNet).listeners().stream()
                    .noneMatch(listener -> ports.test(listener.port()) && listener.queued() > 0);
        } catch (IOException e) {
            return true;
        }
    }

    /** True if no inbound connection is open. The process's outbound connections are ignored. */
    boolean isDrained() throws InterruptedException {
        try {
            List<Socket> sockets = new SocketTables(procNet).sockets(Protocol.TCP);
            Set<Integer> listeningPorts = sockets.stream()
                    .filter(socket -> socket.state() == State.LISTENING && ports.test(socket.port()))
                    .map(Socket::port)
                    .collect(Collectors.toSet());
            return sockets.stream()
                    .noneMatch(socket -> socket.state() == State.OPEN && listeningPorts.contains(socket.port()));
        } catch (IOException e) {
            return true;
        }
    }
}
