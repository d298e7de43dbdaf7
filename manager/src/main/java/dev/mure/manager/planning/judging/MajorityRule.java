package dev.mure.manager.planning.judging;

/**
 * Judges a stage in which the new revision fails most of its requests and the old ones do not. With little traffic, the
 * scores need longer for that than a stage lasts.
 */
final class MajorityRule {

    private static final double SIGNIFICANCE = 0.01;
    /** In intervals. A task that is warming up, or the edges of a shared outage, cause fewer. */
    private static final int MIN_LONE_FAILURES = 3;

    private MajorityRule() {}

    /** True if only the new revision has failed most of its requests. */
    static boolean suspects(RevisionComparison comparison) {
        return isMostOfNewOnly(comparison.errors(), comparison.requests());
    }

    /** True if the suspicion is beyond chance. */
    static boolean confirms(RevisionComparison comparison) {
        return suspects(comparison) && comparison.loneFailures().intervals() >= MIN_LONE_FAILURES
                && FisherExact.pValue(comparison.requests(), comparison.errors()) < SIGNIFICANCE;
    }

    /**
     * True if it is too early to end the stage. A request to a task that hangs becomes an error only at its timeout,
     * which may be longer than the stage.
     *
     * @param pending the requests that are waiting for a response
     */
    static boolean needsMoreRequests(RevisionComparison comparison, Tally pending) {
        return suspects(comparison)
                || isMostOfNewOnly(comparison.errors().plus(pending), comparison.requests().plus(pending));
    }

    private static boolean isMostOfNewOnly(Tally bad, Tally requests) {
        return 2 * bad.ofNew() > requests.ofNew() && 2 * bad.ofOld() <= requests.ofOld();
    }
}
