package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResponseTimeoutTest {

    @ParameterizedTest
    @CsvSource({"1H, 3600000000000", "2M, 120000000000", "3S, 3000000000", "4m, 4000000", "5u, 5000", "6n, 6",
        "99999999H, 9223372036854775807", "123456789S, 0", "-1S, 0", "1s, 0", "S, 0", "'', 0"})
    void parsesTheDeadlineOfAGrpcCall(String value, long nanos) {
        assertThat(ResponseTimeout.parseGrpcNanos(value)).isEqualTo(nanos);
    }
}
