package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.mure.node.LatencyBuckets;
import dev.mure.v1.RequestCounts;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalDouble;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Measures the false alarms and detection times of the judging rules, which docs/reference/details/rollout-details.md states. Each run is
 * a stage with independent random arrivals, by default of ten minutes and with a share of 10 %.
 */
class JudgingRuleSimulationTest {

    private static final int INTERVAL_SECONDS = 5;
    /** The default progress deadline. */
    private static final int EXTENSION_INTERVALS = 120;
    private static final Stage TEN_MINUTES = new Stage(0.1, 600);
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

    private record Stage(double share, int seconds) {}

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
            long alarms = Arrays.stream(detectionTimes(runs, TEN_MINUTES, rate, oldRevision, newRevision))
                    .filter(seconds -> seconds != NEVER)
                    .count();
            assertThat(100.0 * alarms / runs).as("percent of false alarms at %s requests a second", rate)
                    .isLessThanOrEqualTo(0.3);
        }
    }

    static Stream<Arguments> harmlessErrors() {
        Behaviour usual = Behaviour.failing(_ -> USUAL_ERROR_RATE);
        Behaviour unreliable = Behaviour.failing(_ -> 0.02);
        Behaviour poor = Behaviour.failing(_ -> 0.15);
        Behaviour earlyOutage = Behaviour.failing(i -> i < 12 ? 1 : USUAL_ERROR_RATE);
        Behaviour laterOutage = Behaviour.failing(i -> i >= 3 && i < 15 ? 1 : USUAL_ERROR_RATE);
        return Stream.of(
                argumentSet("both fail 0.1 %", usual, usual),
                argumentSet("both fail 2 %", unreliable, unreliable),
                argumentSet("both fail 15 %", poor, poor),
                argumentSet("the first 10 s fail", usual, Behaviour.failing(i -> i < 2 ? 1 : USUAL_ERROR_RATE)),
                argumentSet("a shared outage of a minute", earlyOutage, earlyOutage),
                argumentSet("the same, from the middle of a short stage", laterOutage, laterOutage));
    }

    @ParameterizedTest
    @MethodSource("harmlessErrors")
    void rarelyBlamesAHarmlessReleaseInAShortStage(Behaviour oldRevision, Behaviour newRevision) {
        int runs = 3_000;
        for (Stage stage : List.of(new Stage(0.1, 30), new Stage(0.5, 30), new Stage(0.1, 120),
                new Stage(0.5, 120))) {
            for (double rate : new double[]{0.2, 1, 10, 100}) {
                long alarms = Arrays.stream(detectionTimes(runs, stage, rate, oldRevision, newRevision))
                        .filter(seconds -> seconds != NEVER)
                        .count();
                assertThat(100.0 * alarms / runs).as("percent of false alarms in %s at %s a second", stage, rate)
                        .isLessThanOrEqualTo(0.6);
            }
        }
    }

    /** A stage in which the new revision got no request is the only way through. */
    @ParameterizedTest
    @CsvSource({"0.5, 120, 0.2, 120, 100", "0.5, 30, 0.2, 60, 90", "0.1, 120, 0.2, 170, 85", "0.1, 30, 1, 45, 90"})
    void catchesATotalFailureWithLittleTraffic(double share, int seconds, double rate, int maxMedianSeconds,
            int minPercentCaught) {
        int[] times = detectionTimes(1_000, new Stage(share, seconds), rate,
                Behaviour.failing(_ -> USUAL_ERROR_RATE), Behaviour.failing(_ -> 1));
        assertThat(times[times.length / 2]).as("median").isLessThanOrEqualTo(maxMedianSeconds);
        assertThat(times[times.length * minPercentCaught / 100 - 1]).isNotEqualTo(NEVER);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 80", "10, 1, 20", "100, 1, 15",
        "1, 0.2, 380", "10, 0.2, 60", "100, 0.2, 15",
        "10, 0.05, 180", "100, 0.05, 25", "100, 0.01, 110"})
    void catchesErrors(double rate, double errorRate, int maxMedianSeconds) {
        assertCaught(detectionTimes(300, TEN_MINUTES, rate, Behaviour.failing(_ -> USUAL_ERROR_RATE),
                Behaviour.failing(_ -> errorRate)), maxMedianSeconds);
    }

    @Test
    void catchesRepeatedBursts() {
        assertCaught(detectionTimes(100, TEN_MINUTES, 100, Behaviour.failing(_ -> USUAL_ERROR_RATE),
                Behaviour.failing(i -> i % 4 == 0 ? 1 : USUAL_ERROR_RATE)), 180);
    }

    @ParameterizedTest
    @CsvSource({"10, 150", "100, 110"})
    void catchesAReleaseThatIsTwiceAsSlow(double rate, int maxMedianSeconds) {
        assertCaught(detectionTimes(100, TEN_MINUTES, rate, Behaviour.slow(_ -> 1), Behaviour.slow(_ -> 2)),
                maxMedianSeconds);
    }

    private static void assertCaught(int[] sortedTimes, int maxMedianSeconds) {
        assertThat(sortedTimes[sortedTimes.length / 2]).as("median").isLessThanOrEqualTo(maxMedianSeconds);
        assertThat(sortedTimes[sortedTimes.length * 85 / 100]).as("85 % are caught").isNotEqualTo(NEVER);
    }

    /** Returns the seconds until the verdict against the new revision in each run, sorted. */
    private int[] detectionTimes(int runs, Stage stage, double rate, Behaviour oldRevision, Behaviour newRevision) {
        int[] times = new int[runs];
        Arrays.setAll(times, _ -> run(stage, rate * INTERVAL_SECONDS, oldRevision, newRevision.justStarted()));
        Arrays.sort(times);
        return times;
    }

    /** The pause at the end of an extended stage counts as a verdict against the new revision. */
    private int run(Stage stage, double requestsPerInterval, Behaviour oldRevision, Behaviour newRevision) {
        RevisionComparison comparison = RevisionComparison.EMPTY;
        int waitIntervals = stage.seconds / INTERVAL_SECONDS;
        for (int elapsed = 1;; elapsed++) {
            comparison = comparison.after(counts(requestsPerInterval * stage.share, newRevision, elapsed - 1),
                    counts(requestsPerInterval * (1 - stage.share), oldRevision, elapsed - 1),
                    OptionalDouble.of(stage.share));
            boolean over = elapsed >= waitIntervals;
            boolean suspected = MajorityRule.suspects(comparison);
            if (comparison.errorScore().isConclusive() || comparison.latencyScore().isConclusive()
                    || (over && MajorityRule.confirms(comparison))
                    || (suspected && elapsed >= waitIntervals + EXTENSION_INTERVALS)) {
                return elapsed * INTERVAL_SECONDS;
            }
            if (over && !suspected && !comparison.isWorsening()) {
                return NEVER;
            }
        }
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
