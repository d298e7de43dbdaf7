package dev.mure.manager.api.dispatcher;

import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** The queries of one session to which the agent has not responded yet. Thread-safe. */
final class PendingQueries {

    private final Queue<AgentQuery> unsent = new ArrayDeque<>();
    private final Map<Long, CompletableFuture<AgentResponse>> pending = new HashMap<>();
    private long lastId;
    private boolean closed;

    /** Queues a query. The returned future fails when the session ends. */
    synchronized CompletableFuture<AgentResponse> add(AgentQuery query) {
        CompletableFuture<AgentResponse> response = new CompletableFuture<>();
        if (closed) {
            response.completeExceptionally(sessionEnded());
            return response;
        }
        long id = ++lastId;
        pending.put(id, response);
        unsent.add(query.toBuilder().setId(id).build());
        // Also runs when the caller cancels.
        var _ = response.whenComplete((_, _) -> remove(id));
        return response;
    }

    private synchronized void remove(long id) {
        pending.remove(id);
        unsent.removeIf(query -> query.getId() == id);
    }

    /** Removes and returns the next query to send. */
    synchronized Optional<AgentQuery> pollUnsent() {
        return Optional.ofNullable(unsent.poll());
    }

    /** Completes the matching query. A response that no caller is waiting for is ignored. */
    void onResponse(AgentResponse response) {
        find(response.getId()).ifPresent(future -> future.complete(response));
    }

    private synchronized Optional<CompletableFuture<AgentResponse>> find(long id) {
        return Optional.ofNullable(pending.get(id));
    }

    /** Fails all pending and future queries. */
    void close() {
        markClosed().forEach(future -> future.completeExceptionally(sessionEnded()));
    }

    private synchronized Iterable<CompletableFuture<AgentResponse>> markClosed() {
        closed = true;
        return List.copyOf(pending.values());
    }

    private static Exception sessionEnded() {
        return Status.UNAVAILABLE.withDescription("the agent's session ended").asException();
    }
}
