package dev.mure.node;

import static dev.mure.node.ReconnectSchedule.Failure.REFUSED;
import static dev.mure.node.ReconnectSchedule.Failure.SILENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReconnectScheduleTest {

    private static final Duration MIN_DELAY = Duration.ofMillis(50);
    private static final Duration MAX_ROUND_DELAY = Duration.ofSeconds(2);

    private final Random random = new Random(1);

    @Test
    void triesEveryManagerOncePerRound() {
        ReconnectSchedule schedule = schedule(List.of("a"), List.of("b", "c"));
        for (int round = 0; round < 10; round++) {
            assertThat(refusedAttempts(schedule, 3)).containsExactlyInAnyOrder("a", "b", "c");
        }
    }

    @Test
    void agentsDoNotAllTryTheSameManagerFirst() {
        assertThat(Stream.generate(() -> ofThree().next()).limit(100).distinct()).hasSize(3);
    }

    @Test
    void triesTheManagerThatEndedTheSessionLast() {
        ReconnectSchedule schedule = ofThree();
        for (int session = 0; session < 20; session++) {
            schedule.afterSession("b", REFUSED);
            assertThat(refusedAttempts(schedule, 3)).last().isEqualTo("b");
        }
    }

    @Test
    void skipsASilentManagerForSomeRounds() {
        ReconnectSchedule schedule = ofThree();
        schedule.afterSession("b", SILENT);
        assertThat(refusedAttempts(schedule, 10)).doesNotContain("b");
        assertThat(refusedAttempts(schedule, 3)).contains("b");

        schedule.afterAttempt("b", SILENT);
        assertThat(refusedAttempts(schedule, 4)).doesNotContain("b");
    }

    @Test
    void prefersBusyManagersToTheOneWhoseSessionWentSilent() {
        ReconnectSchedule schedule = ofThree();
        schedule.afterSession("b", SILENT);
        for (int attempt = 0; attempt < 6; attempt++) {
            String manager = schedule.next();
            assertThat(manager).isNotEqualTo("b");
            schedule.afterAttempt(manager, SILENT);
        }
    }

    @Test
    void doesNotSkipTheOnlyManager() {
        ReconnectSchedule schedule = schedule(List.of("a"), List.of());
        schedule.afterSession("a", SILENT);
        assertThat(schedule.next()).isEqualTo("a");
    }

    @Test
    void discoveredManagersReplaceOlderOnesButNotConfiguredOnes() {
        ReconnectSchedule schedule = schedule(List.of("a"), List.of("b"));
        schedule.next();
        schedule.update(List.of("c"));
        assertThat(refusedAttempts(schedule, 6)).containsOnly("a", "c");
    }

    @Test
    void requiresAtLeastOneManager() {
        assertThatIllegalArgumentException().isThrownBy(() -> schedule(List.of(), List.of()));
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "30, 0", "100, 560", "1000, 7760", "100000, 60000"})
    void theWindowGrowsWithTheCluster(int nodes, long millis) {
        assertThat(ReconnectSchedule.windowOf(nodes)).hasMillis(millis);
    }

    @ParameterizedTest(name = "{0} nodes: within {1} ms")
    @CsvSource({"5, 50", "1000, 1990", "5000, 2050"})
    void spreadsTheFirstAttemptsWithinTheUsualGracePeriod(int nodes, long maxMillis) {
        assertSpread(nodes, maxMillis, schedule -> schedule.afterSession("a", SILENT));
    }

    @ParameterizedTest(name = "{0} nodes, attempt {2} is {1}: next within {3} ms")
    @CsvSource({"5, REFUSED, 2, 50", "5, REFUSED, 3, 100", "5, REFUSED, 6, 200", "5, REFUSED, 300, 666",
        "5, SILENT, 1, 50", "1000, REFUSED, 2, 50", "1000, REFUSED, 3, 3980", "1000, REFUSED, 6, 7960",
        "1000, SILENT, 1, 3930", "1000, SILENT, 2, 7810"})
    void backsOffAfterATimeoutOrAFailedRound(int nodes, ReconnectSchedule.Failure failure, int attempts,
            long maxMillis) {
        assertSpread(nodes, maxMillis, schedule -> {
            Duration delay = Duration.ZERO;
            for (int i = 0; i < attempts; i++) {
                delay = schedule.afterAttempt(schedule.next(), failure);
            }
            return delay;
        });
    }

    private void assertSpread(int nodes, long maxMillis, Function<ReconnectSchedule, Duration> delay) {
        LongSummaryStatistics millis = new LongSummaryStatistics();
        for (int agent = 0; agent < 200; agent++) {
            ReconnectSchedule schedule = ofThree();
            schedule.setWindow(ReconnectSchedule.windowOf(nodes));
            millis.accept(delay.apply(schedule).toMillis());
        }
        assertThat(millis.getMax()).isBetween(maxMillis * 9 / 10, maxMillis);
        assertThat(millis.getMin()).isLessThan(maxMillis * 6 / 10);
    }

    private ReconnectSchedule ofThree() {
        return schedule(List.of("a", "b", "c"), List.of());
    }

    private ReconnectSchedule schedule(List<String> configured, List<String> learned) {
        return new ReconnectSchedule(configured, learned, MIN_DELAY, MAX_ROUND_DELAY, random);
    }

    private static List<String> refusedAttempts(ReconnectSchedule schedule, int count) {
        List<String> tried = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            tried.add(schedule.next());
            schedule.afterAttempt(tried.getLast(), REFUSED);
        }
        return tried;
    }
}
