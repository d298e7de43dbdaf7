package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.mure.node.LatencyBuckets;
import dev.mure.v1.RequestCounts;
import java.util.Arrays;
import java.util.OptionalDouble;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Measures the false alarms and detection times of the judging rule, which docs/rolling-updates.md states. Each run is
 * a stage of ten minutes with a share of 10 %, and independent random arrivals.
 */
class JudgingRuleSimulationTest {

    private static final int INTERVAL_SECONDS = 5;
    private static final int INTERVALS = 120;
    private static final double SHARE = 0.1;
    private static final double USUAL_ERROR_RATE = 0.001;
    /** Agents omit the latencies of a task's first minute. */
    private static final int WARM_UP_INTERVALS = 12;
    private static final int NEVER = Integer.MAX_VALUE;

    /**
     * The behaviour of a revision, by interval.
     *
     * @param slowdown the factor on its latencies; 0 if they are not recorded
     */
    record Behaviour(IntToDoubleFunction errorRate, IntToDoubleFunction slowdown) {

        static Behaviour failing(IntToDoubleFunction errorRate) {
            return new Behaviour(errorRate, _ -> 0);
        }

        static Behaviour slow(IntToDoubleFunction slowdown) {
            return new Behaviour(_ -> 0, slowdown);
        }

        Behaviour justStarted() {
            return new Behaviour(errorRate, i -> i < WARM_UP_INTERVALS ? 0 : slowdown.applyAsDouble(i));
        }
    }

    private final SplittableRandom random = new SplittableRandom(58);

    /** Returns a value that deviates for two minutes. */
    private static IntToDoubleFunction incident(double usual, double during) {
        return interval -> interval >= 40 && interval < 64 ? during : usual;
    }

    static Stream<Arguments> harmlessReleases() {
        Behaviour unreliable = Behaviour.failing(_ -> 0.02);
        Behaviour outage = Behaviour.failing(incident(USUAL_ERROR_RATE, 1));
        Behaviour overload = Behaviour.slow(incident(1, 5));
        return Stream.of(
                argumentSet("both fail 2 %", 1_000, unreliable, unreliable),
                argumentSet("the new task fails for 5 s", 2_000, Behaviour.failing(_ -> USUAL_ERROR_RATE),
                        Behaviour.failing(i -> i == 40 ? 1 : USUAL_ERROR_RATE)),
                argumentSet("shared outage", 500, outage, outage),
                argumentSet("shared slowdown", 40, overload, overload),
                argumentSet("cold start", 40, Behaviour.slow(_ -> 1), Behaviour.slow(i -> 1 + 9 * Math.exp(-i / 3.0))));
    }

    @ParameterizedTest
    @MethodSource("harmlessReleases")
    void rarelyBlamesAHarmlessRelease(int runs, Behaviour oldRevision, Behaviour newRevision) {
        for (double rate : new double[]{0.1, 1, 10, 100}) {
            long alarms = Arrays.stream(detectionTimes(runs, rate, oldRevision, newRevision))
                    .filter(seconds -> seconds != NEVER)
                    .count();
            assertThat(100.0 * alarms / runs).as("percent of false alarms at %s requests a second", rate)
                    .isLessThanOrEqualTo(0.3);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 80", "10, 1, 20", "100, 1, 15",
        "1, 0.2, 380", "10, 0.2, 60", "100, 0.2, 15",
        "10, 0.05, 180", "100, 0.05, 25", "100, 0.01, 110"})
    void catchesErrors(double rate, double errorRate, int maxMedianSeconds) {
        assertCaught(detectionTimes(300, rate, Behaviour.failing(_ -> USUAL_ERROR_RATE),
                Behaviour.failing(_ -> errorRate)), maxMedianSeconds);
    }

    @ParameterizedTest
    @CsvSource({"10, 150", "100, 110"})
    void catchesAReleaseThatIsTwiceAsSlow(double rate, int maxMedianSeconds) {
        assertCaught(detectionTimes(100, rate, Behaviour.slow(_ -> 1), Behaviour.slow(_ -> 2)), maxMedianSeconds);
    }

    private static void assertCaught(int[] sortedTimes, int maxMedianSeconds) {
        assertThat(sortedTimes[sortedTimes.length / 2]).as("median").isLessThanOrEqualTo(maxMedianSeconds);
        assertThat(sortedTimes[sortedTimes.length * 85 / 100]).as("85 % are caught").isNotEqualTo(NEVER);
    }

    /** Returns the seconds until the verdict against the new revision in each run, sorted. */
    private int[] detectionTimes(int runs, double rate, Behaviour oldRevision, Behaviour newRevision) {
        int[] times = new int[runs];
        Arrays.setAll(times, _ -> run(rate * INTERVAL_SECONDS, oldRevision, newRevision.justStarted()));
        Arrays.sort(times);
        return times;
    }

    private int run(double requestsPerInterval, Behaviour oldRevision, Behaviour newRevision) {
        RevisionComparison comparison = RevisionComparison.EMPTY;
        for (int i = 0; i < INTERVALS || comparison.isWorsening(); i++) {
            comparison = comparison.after(counts(requestsPerInterval * SHARE, newRevision, i),
                    counts(requestsPerInterval * (1 - SHARE), oldRevision, i), OptionalDouble.of(SHARE));
            if (comparison.errorScore().isConclusive() || comparison.latencyScore().isConclusive()) {
                return (i + 1) * INTERVAL_SECONDS;
            }
        }
        return NEVER;
    }

    /** Latencies are log-normal, with a median of 50 ms and a 90th percentile of 95 ms. */
    private RequestCounts counts(double expectedRequests, Behaviour revision, int interval) {
        double errorRate = revision.errorRate.applyAsDouble(interval);
        long errors = poisson(expectedRequests * errorRate);
        long requests = errors + poisson(expectedRequests * (1 - errorRate));
        RequestCounts.Builder counts = RequestCounts.newBuilder().setRequests(requests).setErrors(errors);
        double medianNanos = 50e6 * revision.slowdown.applyAsDouble(interval);
        if (medianNanos > 0) {
            long[] histogram = new long[LatencyBuckets.COUNT];
            for (long i = 0; i < requests; i++) {
                histogram[LatencyBuckets.indexOf((long) (medianNanos * Math.exp(0.5 * random.nextGaussian())))]++;
            }
            Arrays.stream(histogram).forEach(counts::addLatencies);
        }
        return counts.build();
    }

    /** Draws from a Poisson distribution, or from its normal approximation if the mean is large. */
    private long poisson(double mean) {
        if (mean > 30) {
            return Math.max(0, Math.round(mean + Math.sqrt(mean) * random.nextGaussian()));
        }
        long count = 0;
        double limit = Math.exp(-mean);
        for (double product = random.nextDouble(); product > limit; product *= random.nextDouble()) {
            count++;
        }
        return count;
    }
}
