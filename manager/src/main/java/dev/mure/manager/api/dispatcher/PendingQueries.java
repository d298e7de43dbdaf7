package dev.mure.manager.api.dispatcher;

import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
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

    private final Queue<AgentQuestion> unsent = new ArrayDeque<>();
    private final Map<Long, CompletableFuture<AgentAnswer>> open = new HashMap<>();
    private long last;
    private boolean over;

    /** Queues a query. The returned future fails when the session ends. */
    synchronized CompletableFuture<AgentAnswer> add(AgentQuestion question) {
        CompletableFuture<AgentAnswer> answer = new CompletableFuture<>();
        if (over) {
            answer.completeExceptionally(sessionEnded());
            return answer;
        }
        long id = ++last;
        open.put(id, answer);
        unsent.add(question.toBuilder().setId(id).build());
        // Also runs when the caller cancels.
        var _ = answer.whenComplete((_, _) -> forget(id));
        return answer;
    }

    private synchronized void forget(long id) {
        open.remove(id);
        unsent.removeIf(question -> question.getId() == id);
    }

    /** Removes and returns the next query to send. */
    synchronized Optional<AgentQuestion> next() {
        return Optional.ofNullable(unsent.poll());
    }

    /** Completes the matching query. A response that no caller is waiting for is ignored. */
    void answered(AgentAnswer answer) {
        find(answer.getId()).ifPresent(waiting -> waiting.complete(answer));
    }

    private synchronized Optional<CompletableFuture<AgentAnswer>> find(long id) {
        return Optional.ofNullable(open.get(id));
    }

    /** Fails all pending and future queries. */
    void end() {
        all().forEach(waiting -> waiting.completeExceptionally(sessionEnded()));
    }

    private synchronized Iterable<CompletableFuture<AgentAnswer>> all() {
        over = true;
        return List.copyOf(open.values());
    }

    private static Exception sessionEnded() {
        return Status.UNAVAILABLE.withDescription("the agent's session ended").asException();
    }
}
