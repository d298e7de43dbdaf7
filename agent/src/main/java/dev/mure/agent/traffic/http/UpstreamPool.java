package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.ports.TaskDialer;
import dev.mure.v1.Domain;
import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Opens and retains the connections to tasks of one event loop, on which all methods run. */
final class UpstreamPool {
    private static final int MAX_IDLE_PER_TASK = 256;
    /** Shorter than the keep-alive timeouts of servers, the shortest common one being Gunicorn's 2 s. */
    private static final long RECENT_NANOS = Duration.ofSeconds(1).toNanos();

    /** The open connections that a request may use. */
    enum Reuse {
        ANY,
        /** Only those that the task is not about to close, because the request cannot be retried. */
        RELIABLE, NONE
    }

    /** Identified by the task and its port; the rest of the target may change. */
    record Key(String service, RouteTarget target, int port) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && key.port == port && key.target.getTaskId().equals(target.getTaskId());
        }

        @Override
        public int hashCode() {
            return target.getTaskId().hashCode() + port;
        }
    }

    /** The HTTP/2 connections to one task. */
    private static final class Multiplexed {
        /** The oldest first, which fills up first, so that the others become idle after a peak. */
        final List<Http2TaskConnection> connections = new ArrayList<>(1);
        /** The first stream of the newest connection. */
        @Nullable CompletableFuture<Upstream> opening;
        /** Assumed for a new connection until the task states its limit. At first, the minimum that RFC 9113 advises. */
        int streamLimit = 100;
    }

    private final EventLoop loop;
    private final TaskDialer dialer;
    private final HttpBudget budget;
    private final SilentClosers silentClosers;
    private final Predicate<RouteTarget> isRouted;
    /** The most recently used last. */
    private final Map<Key, Deque<Http1Upstream>> idle = new HashMap<>();
    private final Map<Key, Multiplexed> multiplexed = new HashMap<>();
    private final Map<Key, CompletableFuture<Boolean>> probes = new HashMap<>();

    /**
     * @param isRouted tests whether a task still gets requests; only then are its connections retained
     */
    UpstreamPool(EventLoop loop, TaskDialer dialer, HttpBudget budget, SilentClosers silentClosers,
            Predicate<RouteTarget> isRouted) {
        this.loop = loop;
        this.dialer = dialer;
        this.budget = budget;
        this.silentClosers = silentClosers;
        this.isRouted = isRouted;
    }

    TaskDialer dialer() {
        return dialer;
    }

    CompletableFuture<Upstream> acquire(String service, RouteTarget target, int port, Domain.Protocol protocol,
            Reuse reuse) {
        Key key = new Key(service, target, port);
        boolean needsNew =
                reuse == Reuse.NONE || (reuse == Reuse.RELIABLE && silentClosers.contains(target.getTaskId()));
        if (protocol == Domain.Protocol.H2C) {
            return needsNew ? openUnsharedStream(key) : openStream(key);
        }
        Deque<Http1Upstream> connections = idle.get(key);
        if (connections != null && !connections.isEmpty()) {
            if (needsNew) {
                connections.getFirst().finish(); // Or idle connections would pile up, and tie up the task's workers.
            } else if (reuse == Reuse.ANY || isRecent(connections.getLast().idleSinceNanos())) {
                Http1Upstream last = connections.removeLast();
                last.onAcquired();
                return CompletableFuture.completedFuture(last);
            }
        }
        return dial(key).thenApply(channel -> new Http1Upstream(this, key, channel, budget));
    }

    private static boolean isRecent(long idleSinceNanos) {
        return System.nanoTime() - idleSinceNanos < RECENT_NANOS;
    }

    /** Records that a task has ended a connection that had a new request, and had not announced that. */
    void onStaleConnection(RouteTarget task) {
        silentClosers.add(task.getTaskId());
    }

    /** Records that a task has ended an idle connection. If that was soon, it could have cost a request. */
    void onIdleConnectionEnded(RouteTarget task, long idleSinceNanos) {
        if (isRecent(idleSinceNanos)) {
            silentClosers.add(task.getTaskId());
        }
    }

    /** Opens another connection if all are at the task's limit of streams, but only one at a time. */
    private CompletableFuture<Upstream> openStream(Key key) {
        Multiplexed task = multiplexed.computeIfAbsent(key, _ -> new Multiplexed());
        task.connections.removeIf(connection -> !connection.acceptsRequests());
        for (Http2TaskConnection connection : task.connections) {
            if (connection.hasFreeStream()) {
                return openStream(key, connection);
            }
        }
        if (task.opening != null && !task.opening.isDone()) {
            return task.opening.thenCompose(_ -> openStream(key));
        }
        CompletableFuture<Upstream> first = dial(key).thenCompose(channel -> {
            Http2TaskConnection connection = startHttp2(key, channel, task);
            task.connections.add(connection);
            return openStream(key, connection);
        });
        task.opening = first;
        return first;
    }

    private CompletableFuture<Upstream> openStream(Key key, Http2TaskConnection connection) {
        CompletableFuture<Upstream> stream = connection.openStream();
        if (!isRouted.test(key.target)) {
            connection.retire();
        }
        return stream;
    }

    private CompletableFuture<Upstream> openUnsharedStream(Key key) {
        return dial(key).thenCompose(channel -> {
            Http2TaskConnection connection = startHttp2(key, channel, new Multiplexed());
            CompletableFuture<Upstream> stream = connection.openStream();
            connection.retire();
            return stream;
        });
    }

    private Http2TaskConnection startHttp2(Key key, Channel channel, Multiplexed task) {
        var _ = channel.closeFuture().addListener(_ -> onConnectionClosed(key));
        return new Http2TaskConnection(channel, budget, task.streamLimit, limit -> task.streamLimit = limit,
                idleSinceNanos -> onIdleConnectionEnded(key.target, idleSinceNanos));
    }

    private CompletableFuture<Channel> dial(Key key) {
        if (!budget.tryAcquireTaskConnection(key.service)) {
            return CompletableFuture.failedFuture(new IOException("this node has too many connections to tasks"));
        }
        return dialer.connectForRequests(loop, key.target, key.port).whenComplete((channel, failure) -> {
            if (failure == null) {
                channel.config().setAutoClose(false); // A failed write must not discard a response that is unread.
            } else {
                onConnectionClosed(key);
            }
        });
    }

    /** Gives up a connection on which both sides have finished sending, so that its tunnel can be reused. */
    void releaseFinished(Key key, Channel channel) {
        channel.config().setAutoClose(true);
        dialer.release(key.target, channel);
    }

    /** Tests whether the task's node can be reached. Concurrent callers share one probe. */
    CompletableFuture<Boolean> isNodeReachable(RouteTarget target, int port) {
        Key key = new Key("", target, port);
        CompletableFuture<Boolean> probe = probes.computeIfAbsent(key, _ -> dialer.isNodeReachable(loop, target, port));
        var _ = probe.thenRun(() -> probes.remove(key, probe));
        return probe;
    }

    void onConnectionClosed(Key key) {
        budget.releaseTaskConnection(key.service);
    }

    /** Retains an idle connection, or returns false if it is not needed. */
    boolean offer(Key key, Http1Upstream connection) {
        if (!isRouted.test(key.target)) {
            return false;
        }
        Deque<Http1Upstream> connections = idle.computeIfAbsent(key, _ -> new ArrayDeque<>());
        return connections.size() < MAX_IDLE_PER_TASK && connections.add(connection);
    }

    void remove(Key key, Http1Upstream connection) {
        Deque<Http1Upstream> connections = idle.get(key);
        if (connections != null) {
            connections.remove(connection);
        }
    }

    /** Closes the idle connections to tasks that have left the routes, which would use up their drain period. */
    void prune() {
        for (Key key : List.copyOf(idle.keySet())) {
            if (!isRouted.test(key.target)) {
                Objects.requireNonNull(idle.remove(key)).forEach(Http1Upstream::finish);
            }
        }
        for (Key key : List.copyOf(multiplexed.keySet())) {
            if (!isRouted.test(key.target)) {
                // One that is still being opened is retired by its first request.
                Objects.requireNonNull(multiplexed.remove(key)).connections.forEach(Http2TaskConnection::retire);
            }
        }
    }
}
