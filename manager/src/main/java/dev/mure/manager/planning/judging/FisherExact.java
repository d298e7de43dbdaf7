package dev.mure.manager.planning.judging;

/** Computes Fisher's exact test, one-sided, of whether the new revision fails more often than the old ones. */
final class FisherExact {

    /** From here on, Stirling's series is accurate to ten digits. */
    private static final int STIRLING_FROM = 20;

    private FisherExact() {}

    /** Returns the probability that the new revision gets at least its number of the errors by chance. */
    static double pValue(Tally requests, Tally errors) {
        // An error may be counted later than its request, and so belong to a request from before the comparison.
        long ofNew = Math.max(requests.ofNew(), errors.ofNew());
        long ofOld = Math.max(requests.ofOld(), errors.ofOld());
        double logOutcomes = logBinomial(ofNew + ofOld, errors.ofAll());
        double probability = 0;
        for (long k = errors.ofNew(); k <= Math.min(ofNew, errors.ofAll()); k++) {
            probability += StrictMath.exp(logBinomial(ofNew, k) + logBinomial(ofOld, errors.ofAll() - k) - logOutcomes);
        }
        return probability;
    }

    private static double logBinomial(long n, long k) {
        return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
    }

    private static double logFactorial(long n) {
        if (n >= STIRLING_FROM) {
            double x = (double) n;
            return x * StrictMath.log(x) - x + StrictMath.log(2 * Math.PI * x) / 2 + 1 / (12 * x)
                    - 1 / (360 * x * x * x);
        }
        double product = 1;
        for (int factor = 2; factor <= n; factor++) {
            product *= factor;
        }
        return StrictMath.log(product);
    }
}
