package dev.mure.manager.planning.judging;

import dev.mure.v1.RequestCounts;
import dev.mure.v1.TrafficWatch;

/**
 * Judges a new revision against the old one's recent past, for updates in which the two hardly serve side by side. It
 * catches only gross failures, because an outage that begins in the same minute looks the same.
 */
final class BaselineRule {

    static final long INTERVAL_MILLIS = 5_000;

    private static final double MIN_BAR = 0.1;
    private static final double BAR_FACTOR = 5;
    /** A task that fails for its first ten seconds spoils three, and with little traffic any stray error a fourth. */
    private static final int MIN_BAD_INTERVALS = 5;
    private static final double SIGNIFICANCE = 0.0001;
    private static final int FEW_ERRORS = 3;
    private static final double SIGNIFICANCE_AT_THE_END = 0.01;
    /** An old revision without errors is assumed to have worked this often, or a quiet site could never be judged. */
    private static final int ASSUMED_SUCCESSES = 20;

    private BaselineRule() {}

    /** Chooses the baseline. An old revision that has only just begun to fail is measured by its last minute. */
    static RequestCounts baseline(RequestCounts lastTenMinutes, RequestCounts lastMinute) {
        return lastMinute.getErrors() >= FEW_ERRORS && share(lastMinute) > share(lastTenMinutes)
                ? lastMinute
                : lastTenMinutes;
    }

    /** Notes whether the old tasks fail too. That outage is taken to continue once they have been replaced. */
    static TrafficWatch withOutage(TrafficWatch watch, IntervalCounter.Interval interval) {
        if (share(interval.ofOld()) > bar(watch)) {
            return interval.ofOld().getErrors() >= FEW_ERRORS ? watch.toBuilder().setSharedOutage(true).build() : watch;
        }
        boolean anyWorks = interval.ofOld().getRequests() > 0
                || (interval.ofNew().getRequests() > 0 && share(interval.ofNew()) <= bar(watch));
        return anyWorks ? watch.toBuilder().clearSharedOutage().build() : watch;
    }

    /** Adds an interval, unless the old tasks fail too. */
    static TrafficWatch after(TrafficWatch watch, IntervalCounter.Interval interval, long pending, long nowMillis) {
        if (watch.getSharedOutage() || share(interval.ofOld()) > bar(watch)) {
            return watch;
        }
        TrafficWatch.Builder next = watch.toBuilder()
                .setRequests(watch.getRequests() + interval.ofNew().getRequests())
                .setErrors(watch.getErrors() + interval.ofNew().getErrors());
        next.setUnanswered(pending > 0 && next.getErrors() >= next.getRequests());
        boolean isNewInterval =
                watch.getBadIntervals() == 0 || nowMillis - watch.getLastBadClockMillis() >= INTERVAL_MILLIS;
        if (share(interval.ofNew()) > bar(watch) && isNewInterval) {
            next.setBadIntervals(watch.getBadIntervals() + 1).setLastBadClockMillis(nowMillis);
        }
        return next.build();
    }

    /** Notes an interval in which a new task did not listen yet. Its errors do not count, but are no success either. */
    static TrafficWatch whileStarting(TrafficWatch watch, RequestCounts counts) {
        return counts.getRequests() == 0 ? watch : watch.toBuilder().setUnanswered(share(counts) > bar(watch)).build();
    }

    /** True if the new revision has given too many errors so far, or no response yet. */
    static boolean suspects(TrafficWatch watch) {
        return watch.getUnanswered() || watch.getFailsNearlyAll() || isAboveBar(watch);
    }

    /** True if the new revision has given too many errors for too long to be chance or a warm-up. */
    static boolean confirms(TrafficWatch watch) {
        return isAboveBar(watch) && watch.getBadIntervals() >= MIN_BAD_INTERVALS && pValue(watch) < SIGNIFICANCE;
    }

    /** Like {@link #confirms}, for a watch that ends with very few requests. It is applied once, so it asks for less. */
    static boolean confirmsAtTheEnd(TrafficWatch watch) {
        return hasFailedMost(watch) && watch.getBadIntervals() >= FEW_ERRORS
                && pValue(watch) < SIGNIFICANCE_AT_THE_END;
    }

    /** True if the new revision has failed most of its requests, and the old one did not. */
    static boolean hasFailedMost(TrafficWatch watch) {
        return isAboveBar(watch) && 2 * watch.getErrors() > watch.getRequests();
    }

    /** True if enough requests have succeeded. However bad the old revision was, the new one must mostly work. */
    static boolean passes(TrafficWatch watch) {
        return watch.getRequests() - watch.getErrors() >= RevisionComparison.MIN_REQUESTS
                && share(watch.getErrors(), watch.getRequests()) < Math.min(bar(watch) / 2, MIN_BAR);
    }

    /** True if the baseline itself has too many errors. */
    static boolean failedBefore(TrafficWatch watch) {
        return share(watch.getOldErrors(), watch.getOldRequests()) > MIN_BAR;
    }

    private static boolean isAboveBar(TrafficWatch watch) {
        return share(watch.getErrors(), watch.getRequests()) > bar(watch);
    }

    /** Returns the share of errors that is too much. It can be exceeded unless the old revision failed every request. */
    private static double bar(TrafficWatch watch) {
        double old = share(watch.getOldErrors(), watch.getOldRequests());
        return Math.max(MIN_BAR, Math.min(BAR_FACTOR * old, (1 + old) / 2));
    }

    private static double pValue(TrafficWatch watch) {
        long oldRequests =
                watch.getOldErrors() == 0
                        ? Math.max(ASSUMED_SUCCESSES, watch.getOldRequests())
                        : watch.getOldRequests();
        return FisherExact.pValue(Tally.of(watch.getRequests(), oldRequests),
                Tally.of(watch.getErrors(), watch.getOldErrors()));
    }

    private static double share(RequestCounts counts) {
        return share(counts.getErrors(), counts.getRequests());
    }

    /** A response that is truncated late is an error in another interval than its request. */
    private static double share(long errors, long requests) {
        return errors == 0 ? 0 : (double) errors / Math.max(errors, requests);
    }
}
