package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExponentialBackoffTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            50,  500, -1,         50
            50,  500, 0,          50
            50,  500, 1,          100
            50,  500, 3,          400
            50,  500, 4,          500
            50,  500, 2147483647, 500
            900, 500, 0,          500
            0,   500, 2147483647, 0
            """)
    void doublesUpToTheMaximum(long initialMillis, long maxMillis, int doublings, long expectedMillis) {
        ExponentialBackoff backoff =
                new ExponentialBackoff(Duration.ofMillis(initialMillis), Duration.ofMillis(maxMillis));

        assertThat(backoff.delay(doublings)).isEqualTo(Duration.ofMillis(expectedMillis));
    }
}
