package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectRetryTest {

    @Test
    void theDelayDoublesUpToItsMaximum() {
        assertThat(Stream.iterate(Duration.ofMillis(50), ConnectRetry::nextDelay).limit(6).map(Duration::toMillis))
                .containsExactly(50L, 100L, 200L, 400L, 500L, 500L);
    }
}
