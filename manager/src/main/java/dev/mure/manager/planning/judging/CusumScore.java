package dev.mure.manager.planning.judging;

/**
 * The evidence that the new revision gives more than its share of the bad responses: a cumulative-sum (CUSUM) test of
 * "six times as bad as the old revisions" against "1.5 times". An outage that hits all revisions lowers the score.
 *
 * @param maxStep the most that one interval adds or subtracts, so that one burst proves nothing
 * @param points the score, which is never negative
 * @param rising true if the last interval raised the score
 * @param requests the requests since the score was last 0
 * @param bad the bad responses among them
 */
record CusumScore(double maxStep, double points, boolean rising, Tally requests, Tally bad) {

    /** Three intervals suffice. */
    static final CusumScore FOR_ERRORS = zero(2.3);
    /** Six intervals suffice, because latency has more harmless causes. */
    static final CusumScore FOR_LATENCY = zero(1.15);

    /** About ln 1000. The offset absorbs the rounding error of a sum of maximum steps. */
    private static final double THRESHOLD = 6.9 - 1e-9;
    private static final double HARMFUL_RATIO = 6;
    private static final double HARMLESS_RATIO = 1.5;
    /** If this many bad responses are expected, the chance of none is one in a thousand. */
    private static final double EXPECTED_IN_A_BURST = 7;

    private static CusumScore zero(double maxStep) {
        return new CusumScore(maxStep, 0, false, Tally.ZERO, Tally.ZERO);
    }

    /**
     * Returns the score after one more interval.
     *
     * @param share the probability that a request of the interval went to the new revision
     */
    CusumScore after(double share, Tally intervalRequests, Tally intervalBad) {
        double logLikelihoodRatio = intervalBad.ofNew() * StrictMath.log(HARMFUL_RATIO / HARMLESS_RATIO)
                - intervalBad.ofAll()
                        * StrictMath.log((1 + (HARMFUL_RATIO - 1) * share) / (1 + (HARMLESS_RATIO - 1) * share));
        // Otherwise a burst that is over would leave the score so high that a few stray errors make it conclusive.
        double relief = endsBurst(intervalRequests, intervalBad) ? maxStep / 2 : 0;
        double next = points + Math.clamp(logLikelihoodRatio - relief, -maxStep, maxStep);
        return next <= 0
                ? zero(maxStep)
                : new CusumScore(maxStep, next, next > points, requests.plus(intervalRequests), bad.plus(intervalBad));
    }

    private boolean endsBurst(Tally intervalRequests, Tally intervalBad) {
        double expectedBad = (double) intervalRequests.ofNew() * bad.ofNew() / Math.max(1, requests.ofNew());
        return rising && intervalBad.ofNew() == 0 && expectedBad >= EXPECTED_IN_A_BURST;
    }

    /** Returns the score after an interval in which the revisions could not be compared. */
    CusumScore unchanged() {
        return new CusumScore(maxStep, points, false, requests, bad);
    }

    boolean isConclusive() {
        return points >= THRESHOLD;
    }
}
