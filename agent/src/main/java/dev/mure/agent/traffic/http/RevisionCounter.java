package dev.mure.agent.traffic.http;

import dev.mure.node.LatencyBuckets;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RevisionRequests;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** Counts the requests that this node sends to one revision of a service. Thread-safe. */
final class RevisionCounter {
    private static final long SLICE_NANOS = Duration.ofSeconds(5).toNanos();
    private static final int SLICES_PER_MINUTE = 12;
    private static final int BASELINE_MINUTES = 10;
    private static final int MAX_VISITORS = 10_000;

    /** The ways in which a visitor counts towards a verdict, once each. */
    private enum Contribution {
        REQUEST, LATENCY, ERROR
    }

    private static final class Counts {
        long requests;
        long errors;
        final long[] latencies = new long[LatencyBuckets.COUNT];

        void add(Counts other) {
            requests += other.requests;
            errors += other.errors;
            Arrays.setAll(latencies, bucket -> latencies[bucket] + other.latencies[bucket]);
        }

        RequestCounts toProto() {
            int length = latencies.length;
            while (length > 0 && latencies[length - 1] == 0) {
                length--;
            }
            RequestCounts.Builder counts = RequestCounts.newBuilder().setRequests(requests).setErrors(errors);
            Arrays.stream(latencies, 0, length).forEach(counts::addLatencies);
            return counts.build();
        }
    }

    private record Slice(long number, Counts counts) {}

    /** The totals at the start of a minute. */
    private record Reading(long minute, long requests, long errors) {}

    private final long id = ThreadLocalRandom.current().nextLong();
    private final LongSupplier nanoTime;
    private final Counts total = new Counts();
    private final Counts judged = new Counts();
    private final Deque<Slice> lastMinute = new ArrayDeque<>();
    private final Deque<Reading> lastTenMinutes = new ArrayDeque<>();
    private final LongAdder pending = new LongAdder();
    /** In the order of access. */
    private final SequencedMap<Long, Set<Contribution>> visitors = new LinkedHashMap<>(16, 0.75f, true);
    private boolean tracksVisitors;

    RevisionCounter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Changes the number of requests that are waiting for a response. */
    void addPending(int change) {
        pending.add(change);
    }

    /**
     * Counts a request.
     *
     * @param warm false during the task's first minute, when its latency says little about the revision
     */
    synchronized void countRequest(Optional<Visitor> visitor, long latencyNanos, boolean warm) {
        countUndecided(visitor, latencyNanos, warm);
        judged.requests += counts(visitor, Contribution.REQUEST) ? 1 : 0;
    }

    /** Counts a request that ended neither as a success nor as an error. Only its latency is judged. */
    synchronized void countUndecided(Optional<Visitor> visitor, long latencyNanos, boolean warm) {
        int bucket = LatencyBuckets.indexOf(latencyNanos);
        Counts recent = currentSlice();
        total.requests++;
        total.latencies[bucket]++;
        recent.requests++;
        recent.latencies[bucket]++;
        judged.latencies[bucket] += warm && counts(visitor, Contribution.LATENCY) ? 1 : 0;
    }

    /** Counts a request whose connection was refused: an error without a latency. */
    synchronized void countRefusal(Optional<Visitor> visitor) {
        currentSlice().requests++;
        total.requests++;
        judged.requests += counts(visitor, Contribution.REQUEST) ? 1 : 0;
        countError(visitor);
    }

    /** Marks a request that was counted as failed. */
    synchronized void countError(Optional<Visitor> visitor) {
        currentSlice().errors++;
        total.errors++;
        judged.errors += counts(visitor, Contribution.ERROR) ? 1 : 0;
    }

    /**
     * Lets every visitor count once more, because the revisions that are compared have changed.
     *
     * @param compared false if this is the only revision, so that visitors need not be remembered
     */
    synchronized void resetVisitors(boolean compared) {
        visitors.clear();
        tracksVisitors = compared;
    }

    private boolean counts(Optional<Visitor> visitor, Contribution contribution) {
        if (visitor.isEmpty() || !tracksVisitors) {
            return true;
        }
        boolean first = visitors.computeIfAbsent(visitor.get().id(), _ -> EnumSet.noneOf(Contribution.class))
                .add(contribution);
        if (visitors.size() > MAX_VISITORS) {
            visitors.pollFirstEntry();
        }
        return first;
    }

    /** Must be called before the totals change. */
    private Counts currentSlice() {
        long number = Math.floorDiv(nanoTime.getAsLong(), SLICE_NANOS);
        if (lastMinute.isEmpty() || lastMinute.getLast().number != number) {
            lastMinute.removeIf(slice -> slice.number <= number - SLICES_PER_MINUTE);
            lastMinute.add(new Slice(number, new Counts()));
            recordReading(Math.floorDiv(number, SLICES_PER_MINUTE));
        }
        return lastMinute.getLast().counts;
    }

    private void recordReading(long minute) {
        if (lastTenMinutes.isEmpty() || lastTenMinutes.getLast().minute != minute) {
            lastTenMinutes.removeIf(reading -> reading.minute < minute - BASELINE_MINUTES);
            lastTenMinutes.add(new Reading(minute, total.requests, total.errors));
        }
    }

    synchronized RevisionRequests.Builder snapshot() {
        Counts _ = currentSlice(); // Drops the expired slices.
        Counts recent = new Counts();
        lastMinute.forEach(slice -> recent.add(slice.counts));
        Reading oldest = lastTenMinutes.getFirst();
        return RevisionRequests.newBuilder().setCounterId(id).setTotal(total.toProto())
                .setLastTenMinutes(RequestCounts.newBuilder().setRequests(total.requests - oldest.requests)
                        .setErrors(total.errors - oldest.errors))
                .setLastMinute(recent.toProto()).setJudged(judged.toProto()).setPending(Math.max(0, pending.sum()));
    }
}
