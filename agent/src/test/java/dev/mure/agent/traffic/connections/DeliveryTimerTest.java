package dev.mure.agent.traffic.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliveryTimerTest {

    /** The pauses between acknowledgements were measured on Linux, except for the last, which is calculated. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            reads 2 kB each second               |   128000 |  65
            curl --limit-rate 2k                 |   288768 | 100
            curl --limit-rate 16k                |  1622016 |  98
            fills a buffer of 6 MB, then 2 kB/s  | 20000000 | 230
            """)
    void outlastsThePausesOfASlowClient(String client, long deliveredBytes, long pauseSeconds) {
        assertThat(DeliveryTimer.allowedSilence(DeliveryTimer.STALL_TIMEOUT, deliveredBytes)).as(client)
                .isGreaterThan(Duration.ofSeconds(pauseSeconds));
    }

    @Test
    void waitsForOneToFiveMinutes() {
        assertThat(DeliveryTimer.allowedSilence(DeliveryTimer.STALL_TIMEOUT, 0)).hasMinutes(1);
        assertThat(DeliveryTimer.allowedSilence(DeliveryTimer.STALL_TIMEOUT, Long.MAX_VALUE)).hasMinutes(5);
    }
}
