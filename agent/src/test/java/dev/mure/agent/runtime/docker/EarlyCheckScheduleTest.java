package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlyCheckScheduleTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case | interval, start period, start interval (s) | engine | listening since, last end, its duration, now (ms) | timeout
            at once when it listens          |   30 |  0 |  5 | 20 | 20000 |     0 |    0 | 20000 |  9700
            the command's own timeout        | 1200 |  0 |  5 | 20 |  1000 |     0 |    0 |  1000 | 30000
            before a quarter of the age      |   30 |  0 |  5 | 20 |  1000 |  9000 |    0 | 10900 |
            after a quarter of the age       |   30 |  0 |  5 | 20 |  1000 |  9000 |    0 | 11000 | 18700
            at least every start interval    | 1200 |  0 |  5 | 20 |     0 | 90000 |    0 | 95000 | 30000
            a slow command rests             |   30 |  0 |  5 | 20 |     0 |  3000 | 3000 |  5900 |
            the engine is about to check     |   30 |  0 |  5 | 20 | 28100 |     0 |    0 | 28100 |
            a slow command would not finish  |   30 |  0 |  5 | 20 |     0 | 20000 | 4000 | 25000 |
            the engine is overdue            |   30 |  0 |  5 | 20 |     0 |     0 |    0 | 40000 |
            a short interval needs none      |    2 |  0 |  5 | 20 |   100 |     0 |    0 |   100 |
            an old engine in a start period  |   30 | 60 |  5 | 20 |  4000 |     0 |    0 |  4000 | 25700
            a new engine in a start period   |   30 | 60 |  5 | 25 |  1000 |     0 |    0 |  1000 |  3700
            a new engine is about to check   |   30 | 60 |  5 | 25 |  4000 |     0 |    0 |  4000 |
            it had another start interval    |   30 | 60 |  5 | 25 |  7000 |     0 |    0 |  7000 | 22700
            before a long start interval     |   30 |  0 | 10 | 20 |  1000 |     0 |    0 |  9900 |
            after a long start interval      |   30 |  0 | 10 | 20 |  1000 |     0 |    0 | 10000 | 19700
            between long start intervals     |   30 |  0 | 10 | 20 |  1000 | 10000 |    0 | 19900 |
            opted out                        |   30 |  0 | 30 | 20 |  1000 |     0 |    0 | 30000 |
            """)
    void checksOnlyBetweenTheChecksOfTheEngine(String name, int interval, int startPeriod, int startInterval,
            int engine, long listeningSince, long lastEnd, long lastDuration, long now, @Nullable Long timeout) {
        HealthCommand command = new HealthCommand(List.of("true"), Duration.ofSeconds(interval), Duration.ofSeconds(30),
                Duration.ofSeconds(startInterval), Instant.ofEpochSecond(startPeriod), Instant.EPOCH, Duration.ZERO,
                false, List.of(), Optional.empty());
        EarlyCheckSchedule schedule = new EarlyCheckSchedule(Instant.ofEpochMilli(listeningSince),
                Instant.ofEpochMilli(lastEnd), Duration.ofMillis(lastDuration), Optional.empty());

        assertThat(schedule.timeout(command, Instant.ofEpochMilli(now), engine >= 25)).as(name)
                .isEqualTo(Optional.ofNullable(timeout).map(Duration::ofMillis));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case | last change, last end, its duration, next check (s after the first pass)
            every second at first         |  0 |  0 | 0 |    1
            more slowly later             |  0 | 30 | 0 |   33
            at least every start interval |  0 | 60 | 0 |   65
            a slow command rests          |  0 |  8 | 4 |   12
            the interval after a minute   |  0 | 61 | 0 | 1261
            a late failure may recover    | 59 | 64 | 0 |   69
            """)
    void goesOnAfterAPass(String name, int lastChange, int lastEnd, int lastDuration, int due) {
        HealthCommand command = new HealthCommand(List.of("true"), Duration.ofMinutes(20), Duration.ofSeconds(30),
                Duration.ofSeconds(5), Instant.EPOCH, Instant.EPOCH, Duration.ZERO, false, List.of(), Optional.empty());
        Instant pass = Instant.ofEpochSecond(100);
        EarlyCheckSchedule schedule = new EarlyCheckSchedule(Instant.EPOCH, pass, Duration.ZERO, Optional.empty())
                .withNewResult(pass).withNewResult(pass.plusSeconds(lastChange))
                .after(pass.plusSeconds(lastEnd - lastDuration), pass.plusSeconds(lastEnd));

        assertThat(schedule.due(command)).as(name).isEqualTo(pass.plusSeconds(due));
    }

    @Test
    void readsTheCommandFromTheEngineAndWaitsForARunningOne() throws Exception {
        HealthCommand command = HealthCommand.of(InspectedContainer.of(JsonViews.of("""
                {"State": {"Status": "running", "StartedAt": "1970-01-01T00:00:00Z", "Health": {"Log": [
                   {"Start": "1970-01-01T01:00:30+01:00", "End": "1970-01-01T01:00:31+01:00"}]}},
                 "ExecIDs": ["other"],
                 "Config": {"Shell": ["/bin/bash", "-ec"], "Healthcheck": {"Test": ["CMD-SHELL", "check it"]}}}
                """))).orElseThrow();

        assertThat(command).isEqualTo(new HealthCommand(List.of("/bin/bash", "-ec", "check it"), Duration.ofSeconds(30),
                Duration.ofSeconds(30), Duration.ofSeconds(5), Instant.EPOCH, Instant.ofEpochSecond(31),
                Duration.ofSeconds(30), false, List.of("other"), Optional.empty()));
        assertThat(
                new EarlyCheckSchedule(Instant.EPOCH, Instant.EPOCH, Duration.ZERO, Optional.empty()).timeout(command,
                        Instant.ofEpochSecond(40), false))
                .isEmpty();
    }
}
