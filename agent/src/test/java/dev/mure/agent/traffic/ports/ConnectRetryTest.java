package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectRetryTest {

    @Test
    void theDelayDoublesUpToItsMaximum() {
        assertThat(IntStream.range(0, 6).mapToObj(ConnectRetry.BACKOFF::delay).map(Duration::toMillis))
                .containsExactly(50L, 100L, 200L, 400L, 500L, 500L);
    }
}
