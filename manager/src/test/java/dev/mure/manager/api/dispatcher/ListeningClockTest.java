package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListeningClockTest {

    @ParameterizedTest(name = "ticks {0} ms apart count as {1} ms")
    @CsvSource({"300, 300", "1000, 1000", "1050, 1050", "2000, 1050", "60000, 1050"})
    void standsStillWhileATickIsOverdue(long actualMillis, long countedMillis) {
        AtomicLong nanos = new AtomicLong(-5);
        ListeningClock clock = new ListeningClock(nanos::get);
        long start = clock.getAsLong();
        for (int tick = 1; tick <= 3; tick++) {
            clock.expectTickWithin(Duration.ofSeconds(1));
            nanos.addAndGet(Duration.ofMillis(actualMillis).toNanos());

            assertThat(Duration.ofNanos(clock.getAsLong() - start)).hasMillis(tick * countedMillis);
        }
    }
}
