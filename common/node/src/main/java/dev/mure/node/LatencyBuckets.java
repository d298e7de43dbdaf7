package dev.mure.node;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * The layout of the latency histograms that agents report. Bucket i ends at 1.5^(i/2) ms, so two buckets up is 1.5
 * times as slow. The last bucket has no end.
 */
public final class LatencyBuckets {

    public static final int COUNT = 56;

    private static final long[] UPPER_BOUNDS_NANOS =
            IntStream.range(0, COUNT - 1).mapToLong(i -> Math.round(1e6 * StrictMath.pow(1.5, i / 2.0))).toArray();

    private LatencyBuckets() {}

    /** Returns the bucket of a latency. */
    public static int indexOf(long nanos) {
        int found = Arrays.binarySearch(UPPER_BOUNDS_NANOS, nanos);
        return found >= 0 ? found : -found - 1;
    }

    /** Returns the longest latency in a bucket; for the last bucket, its lower bound. */
    public static long upperBoundNanos(int index) {
        return UPPER_BOUNDS_NANOS[Math.min(index, COUNT - 2)];
    }

    /**
     * Estimates a percentile by interpolating within its bucket; empty if the histogram is empty.
     *
     * @param counts the histogram, which may omit trailing buckets
     * @param fraction greater than 0 and at most 1, such as 0.9 for the 90th percentile
     */
    public static OptionalLong percentileNanos(List<Long> counts, double fraction) {
        double rank = fraction * counts.stream().mapToLong(Long::longValue).sum();
        for (int index = 0; index < counts.size(); index++) {
            long count = counts.get(index);
            if (count > 0 && rank <= count) {
                long lower = index == 0 ? 0 : upperBoundNanos(index - 1);
                return OptionalLong.of(lower + Math.round((upperBoundNanos(index) - lower) * rank / count));
            }
            rank -= count;
        }
        return OptionalLong.empty();
    }
}
