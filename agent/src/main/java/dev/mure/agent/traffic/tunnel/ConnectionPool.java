package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Pools idle tunnel connections to other agents. Reuse avoids a TLS handshake, which costs more CPU than most requests.
 * Thread-safe.
 */
final class ConnectionPool {

    private static final int MAX_PER_WAY = 32;
    private static final Duration KEEP = Duration.ofSeconds(20);

    /** Includes the event loop, because both channels of a proxied connection must belong to the same loop. */
    record Way(EventLoop loop, String nodeId, String address) {}

    private record Spare(TunnelConnection line, long sinceNanos) {}

    private final Map<Way, Deque<Spare>> spares = new HashMap<>();

    /** Returns the most recently used connection that is still open. */
    synchronized Optional<TunnelConnection> take(Way way) {
        Deque<Spare> kept = spares.getOrDefault(way, new ArrayDeque<>());
        while (!kept.isEmpty()) {
            TunnelConnection line = kept.removeLast().line;
            if (line.channel().isActive()) {
                return Optional.of(line);
            }
        }
        return Optional.empty();
    }

    /** Returns a connection to the pool, where it stays until the idle timeout. */
    void put(Way way, TunnelConnection line) {
        boolean first;
        synchronized (this) {
            Deque<Spare> kept = spares.computeIfAbsent(way, _ -> new ArrayDeque<>());
            first = kept.isEmpty();
            kept.addLast(new Spare(line, System.nanoTime()));
            if (kept.size() > MAX_PER_WAY) {
                ProxyChannels.close(kept.removeFirst().line.channel());
            }
        }
        if (first) {
            tidyLater(way);
        }
    }

    private void tidyLater(Way way) {
        var _ = way.loop.schedule(() -> tidy(way), KEEP.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void tidy(Way way) {
        boolean empty;
        synchronized (this) {
            Deque<Spare> kept = spares.getOrDefault(way, new ArrayDeque<>());
            long now = System.nanoTime();
            while (!kept.isEmpty() && now - kept.getFirst().sinceNanos >= KEEP.toNanos()) {
                ProxyChannels.close(kept.removeFirst().line.channel());
            }
            empty = kept.isEmpty();
            if (empty) {
                spares.remove(way);
            }
        }
        if (!empty) {
            tidyLater(way);
        }
    }
}
