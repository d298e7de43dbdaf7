package dev.mure.manager.planning.judging;

import dev.mure.node.LatencyBuckets;
import dev.mure.v1.RequestCounts;
import java.util.List;
import java.util.OptionalDouble;

/**
 * The judging rule: compares a new revision with the old ones, one interval at a time. Immutable.
 *
 * @param intervals the number of intervals in which both served
 * @param requests the requests in those intervals
 * @param errors the errors among them
 * @param baseline the responses of the old revisions, whose latencies define "slow"
 */
record RevisionComparison(int intervals, Tally requests, Tally errors, RequestCounts baseline, CusumScore errorScore,
        CusumScore latencyScore, LoneFailures loneFailures) {

    static final RevisionComparison EMPTY = new RevisionComparison(0, Tally.ZERO, Tally.ZERO,
            RequestCounts.getDefaultInstance(), CusumScore.FOR_ERRORS, CusumScore.FOR_LATENCY, LoneFailures.NONE);

    /** With fewer successful responses of the new revision, a low score means little. */
    static final int MIN_REQUESTS = 100;

    /** A response is slow from 1.5 times the old revisions' 90th percentile, which is two buckets up. */
    private static final int SLOW_MARGIN_BUCKETS = 2;
    /** Faster responses are never slow: at that scale, the distance between two nodes decides. */
    private static final int LAST_FAST_BUCKET = LatencyBuckets.indexOf(25_000_000);

    /**
     * Returns the comparison after one more interval.
     *
     * @param routingShare the share that the routes gave the new revision during the whole interval, if any
     */
    RevisionComparison after(RequestCounts ofNew, RequestCounts ofOld, OptionalDouble routingShare) {
        Tally served = Tally.of(ofNew.getRequests(), ofOld.getRequests());
        if (routingShare.isEmpty() && !served.includesBothRevisions()) {
            return new RevisionComparison(intervals, requests, errors, baseline, errorScore.unchanged(),
                    latencyScore.unchanged(), loneFailures);
        }
        Tally failed = Tally.of(ofNew.getErrors(), ofOld.getErrors());
        RequestCounts nextBaseline = RequestArithmetic.sum(baseline, ofOld);
        return new RevisionComparison(intervals + 1, requests.plus(served), errors.plus(failed), nextBaseline,
                errorScore.after(share(served, routingShare), served, failed),
                scoreLatency(ofNew.getLatenciesList(), ofOld.getLatenciesList(), nextBaseline, routingShare),
                loneFailures.after(served, failed));
    }

    private CusumScore scoreLatency(List<Long> ofNew, List<Long> ofOld, RequestCounts reference,
            OptionalDouble routingShare) {
        Tally timed = Tally.of(countFrom(ofNew, 0), countFrom(ofOld, 0));
        if (countFrom(reference.getLatenciesList(), 0) == 0
                || (routingShare.isEmpty() && !timed.includesBothRevisions())) {
            return latencyScore.unchanged();
        }
        long p90 = LatencyBuckets.percentileNanos(reference.getLatenciesList(), 0.9).orElseThrow();
        int firstSlow = 1 + Math.max(LAST_FAST_BUCKET, LatencyBuckets.indexOf(p90) + SLOW_MARGIN_BUCKETS);
        return latencyScore.after(share(timed, routingShare), timed,
                Tally.of(countFrom(ofNew, firstSlow), countFrom(ofOld, firstSlow)));
    }

    /**
     * Returns the routing share, unless the observed one is more than three standard deviations away, as it may be with
     * sticky visitors or unreachable tasks. For a few requests, the observed share is mostly chance.
     */
    private static double share(Tally observed, OptionalDouble routingShare) {
        if (routingShare.isPresent()) {
            double share = routingShare.getAsDouble();
            double expected = share * observed.ofAll();
            if (Math.abs(observed.ofNew() - expected) <= 1 + 3 * Math.sqrt(expected * (1 - share))) {
                return share;
            }
        }
        return (double) observed.ofNew() / observed.ofAll();
    }

    private static long countFrom(List<Long> histogram, int firstBucket) {
        long count = 0;
        for (int i = firstBucket; i < histogram.size(); i++) {
            count += histogram.get(i);
        }
        return count;
    }

    /** True if the last interval added evidence against the new revision, so that it is too early to pass it. */
    boolean isWorsening() {
        return errorScore.rising() || latencyScore.rising();
    }

    /** Returns the number of the new revision's successful responses. */
    long successes() {
        return Math.max(0, requests.ofNew() - errors.ofNew());
    }

    boolean hasEnoughRequests() {
        return requests.ofNew() >= MIN_REQUESTS;
    }

    /**
     * Counts the intervals in which the new revision failed most of its requests while the old ones were working.
     *
     * @param oldFailing true if the old revisions failed most requests in the last interval in which they had any
     */
    record LoneFailures(int intervals, boolean oldFailing) {

        static final LoneFailures NONE = new LoneFailures(0, false);

        LoneFailures after(Tally requests, Tally errors) {
            boolean shared = requests.ofOld() == 0 ? oldFailing : 2 * errors.ofOld() > requests.ofOld();
            boolean alone = !shared && 2 * errors.ofNew() > requests.ofNew();
            return new LoneFailures(intervals + (alone ? 1 : 0), shared);
        }
    }
}
