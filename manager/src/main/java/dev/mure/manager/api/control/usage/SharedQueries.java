package dev.mure.manager.api.control.usage;

import dev.mure.node.Deadline;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Sends one kind of query to nodes concurrently. Callers that arrive during a node's query, or shortly after it, share
 * its response, so at most one query is in flight per node regardless of the number of callers. Thread-safe.
 */
final class SharedQueries<T> {

    static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CACHE_TTL = Duration.ofSeconds(2);

    /** Queries one node, for at most {@link #TIMEOUT}. */
    interface NodeQuery<T> {
        T send(String nodeId) throws InterruptedException;
    }

    private record CachedResponse<T>(T value, Deadline expiry) {}

    private final String subject;
    private final NodeQuery<T> query;
    private final T timedOut;
    private final LongSupplier nanoTime;
    /** Running and recently completed queries by node id. Guarded by this. */
    private final Map<String, Future<CachedResponse<T>>> queries = new HashMap<>();

    /**
     * @param subject the subject of the query, for thread names and errors
     * @param timedOut the result for a node that does not respond in time
     */
    SharedQueries(String subject, NodeQuery<T> query, T timedOut, LongSupplier nanoTime) {
        this.subject = subject;
        this.query = query;
        this.timedOut = timedOut;
        this.nanoTime = nanoTime;
    }

    /** Returns the result of each node, by node id. */
    Map<String, T> query(List<Node> nodes) throws InterruptedException {
        Map<String, Future<CachedResponse<T>>> responses = startOrJoin(nodes);
        Deadline deadline = Deadline.after(TIMEOUT);
        Map<String, T> results = new HashMap<>();
        for (Map.Entry<String, Future<CachedResponse<T>>> response : responses.entrySet()) {
            results.put(response.getKey(), await(response.getValue(), deadline));
        }
        return results;
    }

    private synchronized Map<String, Future<CachedResponse<T>>> startOrJoin(List<Node> nodes) {
        queries.values().removeIf(response -> response.isDone()
                && (response.state() != Future.State.SUCCESS || response.resultNow().expiry().isExpired()));
        return nodes.stream()
                .collect(Collectors.toMap(Node::getId, node -> queries.computeIfAbsent(node.getId(), this::start)));
    }

    /**
     * Runs the query on its own thread, because the caller that started it may leave while other callers still wait.
     */
    private Future<CachedResponse<T>> start(String nodeId) {
        FutureTask<CachedResponse<T>> response =
                new FutureTask<>(() -> new CachedResponse<>(query.send(nodeId), Deadline.after(CACHE_TTL, nanoTime)));
        Thread.ofVirtual().name(subject + "-of-" + nodeId).start(response);
        return response;
    }

    private T await(Future<CachedResponse<T>> response, Deadline deadline) throws InterruptedException {
        try {
            return response.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS).value();
        } catch (TimeoutException e) {
            return timedOut;
        } catch (ExecutionException e) {
            throw new IllegalStateException("querying a node for its " + subject, e);
        }
    }
}
