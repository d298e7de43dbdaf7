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

    private static final int MAX_IDLE_PER_KEY = 32;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(20);

    /** Includes the event loop, because both channels of a proxied connection must belong to the same loop. */
    record PoolKey(EventLoop loop, String nodeId, String address) {}

    private record IdleConnection(TunnelConnection connection, long idleSinceNanos) {}

    private final Map<PoolKey, Deque<IdleConnection>> idleByKey = new HashMap<>();

    /** Returns the most recently used connection that is still open. */
    synchronized Optional<TunnelConnection> acquire(PoolKey key) {
        Deque<IdleConnection> idle = idleByKey.getOrDefault(key, new ArrayDeque<>());
        while (!idle.isEmpty()) {
            TunnelConnection connection = idle.removeLast().connection;
            if (connection.channel().isActive()) {
                return Optional.of(connection);
            }
        }
        return Optional.empty();
    }

    /** Returns a connection to the pool, where it stays until the idle timeout. */
    void release(PoolKey key, TunnelConnection connection) {
        boolean wasEmpty;
        synchronized (this) {
            Deque<IdleConnection> idle = idleByKey.computeIfAbsent(key, _ -> new ArrayDeque<>());
            wasEmpty = idle.isEmpty();
            idle.addLast(new IdleConnection(connection, System.nanoTime()));
            if (idle.size() > MAX_IDLE_PER_KEY) {
                ProxyChannels.close(idle.removeFirst().connection.channel());
            }
        }
        if (wasEmpty) {
            scheduleEviction(key);
        }
    }

    private void scheduleEviction(PoolKey key) {
        var _ = key.loop.schedule(() -> evictExpired(key), IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void evictExpired(PoolKey key) {
        boolean empty;
        synchronized (this) {
            Deque<IdleConnection> idle = idleByKey.getOrDefault(key, new ArrayDeque<>());
            long now = System.nanoTime();
            while (!idle.isEmpty() && now - idle.getFirst().idleSinceNanos >= IDLE_TIMEOUT.toNanos()) {
                ProxyChannels.close(idle.removeFirst().connection.channel());
            }
            empty = idle.isEmpty();
            if (empty) {
                idleByKey.remove(key);
            }
        }
        if (!empty) {
            scheduleEviction(key);
        }
    }
}
