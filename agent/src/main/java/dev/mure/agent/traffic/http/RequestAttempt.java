package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestCounters.TaskCounter;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** One transmission of a request to a task. Counts it for the task's revision, at most once and with one error. */
final class RequestAttempt {
    /** A client that gives up after five seconds has spent some of them on connecting. */
    private static final long ABANDONED_ERROR_NANOS = Duration.ofMillis(4_500).toNanos();

    private final Optional<TaskCounter> counter;
    private final Optional<Visitor> visitor;
    private final Supplier<CompletableFuture<Boolean>> nodeReachable;
    private final BooleanSupplier mustRespond;
    private long sentNanos = System.nanoTime();
    private boolean pending = true;
    private boolean failed;

    /**
     * @param nodeReachable tests whether the task's node can be reached
     * @param mustRespond tests whether a missing or broken response is the revision's fault
     */
    RequestAttempt(Optional<TaskCounter> counter, Optional<Visitor> visitor,
            Supplier<CompletableFuture<Boolean>> nodeReachable, BooleanSupplier mustRespond) {
        this.counter = counter;
        this.visitor = visitor;
        this.nodeReachable = nodeReachable;
        this.mustRespond = mustRespond;
        counter.ifPresent(task -> task.revision().addPending(1));
    }

    /** Restarts the latency, so that it excludes the time of an upload. */
    void onRequestSent() {
        sentNanos = System.nanoTime();
    }

    void countResponse(HttpResponse head) {
        if (head.status().codeClass() == HttpStatusClass.SERVER_ERROR || ProxyHeaders.hasGrpcError(head.headers())) {
            countError();
        } else {
            count();
        }
    }

    void countTrailers(HttpHeaders trailers) {
        if (ProxyHeaders.hasGrpcError(trailers)) {
            countError();
        }
    }

    /** Counts a response that the task has not given, or not completed. */
    void countBroken() {
        if (mustRespond.getAsBoolean()) {
            countError();
        }
    }

    /** Counts the request with the time that the client has waited. */
    private void count() {
        if (pending && counter.isPresent()) {
            long now = System.nanoTime();
            counter.get().revision().countRequest(visitor, now - sentNanos, counter.get().isWarm(now));
        }
        close();
    }

    private void countError() {
        count();
        if (!failed && counter.isPresent()) {
            counter.get().revision().countError(visitor);
        }
        failed = true;
    }

    /** Counts a request whose client has left, unless the response had begun. It is an error after a long wait. */
    void countAbandoned() {
        if (pending && System.nanoTime() - sentNanos >= ABANDONED_ERROR_NANOS) {
            countUnanswered();
        } else {
            countWithoutResponse(CompletableFuture.completedFuture(false));
        }
    }

    /** Counts a request that got no response as an error, unless the silence is that of an unreachable node. */
    void countUnanswered() {
        countWithoutResponse(nodeReachable.get());
    }

    private void countWithoutResponse(CompletableFuture<Boolean> isError) {
        if (!pending || counter.isEmpty()) {
            return;
        }
        pending = false;
        failed = true; // A response that follows is not counted.
        RevisionCounter revision = counter.get().revision();
        long now = System.nanoTime();
        long latencyNanos = now - sentNanos;
        boolean warm = counter.get().isWarm(now);
        var _ = isError.thenAccept(error -> {
            if (error) {
                revision.countRequest(visitor, latencyNanos, warm);
                revision.countError(visitor);
            } else {
                revision.countUndecided(visitor, latencyNanos, warm);
            }
            revision.addPending(-1);
        });
    }

    /** Ends the wait for a response. A request that has not been counted by now never is. Idempotent. */
    void close() {
        if (pending && counter.isPresent()) {
            counter.get().revision().addPending(-1);
        }
        pending = false;
    }
}
