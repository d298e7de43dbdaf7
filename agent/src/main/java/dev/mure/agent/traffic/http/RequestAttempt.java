package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestCounters.TaskCounter;
import java.util.Optional;

/** One transmission of a request to a task. Counts it for the task's revision, at most once and with one error. */
final class RequestAttempt {
    private final Optional<TaskCounter> counter;
    private final Optional<Visitor> visitor;
    private long sentNanos = System.nanoTime();
    private boolean counted;
    private boolean failed;

    RequestAttempt(Optional<TaskCounter> counter, Optional<Visitor> visitor) {
        this.counter = counter;
        this.visitor = visitor;
    }

    /** Restarts the latency, so that it excludes the time of an upload. */
    void onRequestSent() {
        sentNanos = System.nanoTime();
    }

    /** Counts the request with the time that the client has waited, also if the client has given up. */
    void count() {
        if (!counted && counter.isPresent()) {
            long now = System.nanoTime();
            counter.get().revision().countRequest(visitor, now - sentNanos, now - counter.get().warmAtNanos() > 0);
        }
        counted = true;
    }

    void countError() {
        count();
        if (!failed && counter.isPresent()) {
            counter.get().revision().countError(visitor);
        }
        failed = true;
    }
}
