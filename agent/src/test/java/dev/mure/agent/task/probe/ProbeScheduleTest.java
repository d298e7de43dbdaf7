package dev.mure.agent.task.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthCheckResult;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProbeScheduleTest {

    private static final HealthCheckResult FAILED = HealthCheckResult.failed(FailedCheck.TIMED_OUT, "");
    private static final long MILLI = Duration.ofMillis(1).toNanos();
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private static ProbeTimings timings(int intervalSeconds, int startPeriodSeconds) {
        return new ProbeTimings(intervalSeconds * SECOND, 30 * SECOND, 3, startPeriodSeconds * SECOND, 5 * SECOND);
    }

    @ParameterizedTest(name = "interval {0} s, start period {1} s, serves after {2} ms: {3} after {4} to {5} ms")
    @CsvSource(textBlock = """
            30,  0,      0, healthy,      100,    100
            30,  0,   2000, healthy,     2000,   2500
            30,  0,  70000, healthy,    70000,  75000
            # As late as a command: after three intervals, counted from the end of the start period.
            30,  0, 999000, unhealthy,  90000,  90000
            1,   0, 999000, unhealthy,   3000,   3000
            30, 60, 999000, unhealthy, 120000, 120000
            1,  60,  50000, healthy,    50000,  55000
            """)
    void findsAStartedTaskEarlyAndFailsItNoSoonerThanACommand(int interval, int startPeriod, long servesAfter,
            String health, long earliest, long latest) {
        ProbeSchedule schedule = ProbeSchedule.ofStartingTask(timings(interval, startPeriod));
        long now = 0;
        while (schedule.state().health() instanceof ContainerHealth.Starting) {
            now += schedule.delay(now);
            schedule = schedule.after(now >= servesAfter * MILLI ? HealthCheckResult.passed("") : FAILED, now, now);
        }

        assertThat(schedule.state().health()).isEqualTo(
                health.equals("healthy") ? new ContainerHealth.Healthy() : new ContainerHealth.Unhealthy(""));
        assertThat(now / MILLI).isBetween(earliest, latest);
        assertThat(schedule.delay(now)).isEqualTo(interval * SECOND);
    }

    @Test
    void anAdoptedTaskIsProbedAtOnceAndHasNoStartPeriod() {
        ProbeSchedule schedule = ProbeSchedule.ofRunningTask(timings(30, 600));
        long now = 0;
        while (schedule.state().health() instanceof ContainerHealth.Healthy) {
            now += schedule.delay(now);
            schedule = schedule.after(FAILED, now, now);
        }

        assertThat(now).isEqualTo(60 * SECOND);
    }
}
