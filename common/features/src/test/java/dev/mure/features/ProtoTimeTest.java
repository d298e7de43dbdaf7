package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtoTimeTest {

    @ParameterizedTest
    @CsvSource({"1970-01-01T00:00:00Z, 0, 0", "1970-01-01T00:01:00.000000007Z, 60, 7",
        "1969-12-31T23:59:59.75Z, -1, 750000000"})
    void convertsTimestamps(Instant instant, long seconds, int nanos) {
        Timestamp timestamp = Timestamp.newBuilder().setSeconds(seconds).setNanos(nanos).build();

        assertThat(ProtoTime.toTimestamp(instant)).isEqualTo(timestamp);
        assertThat(ProtoTime.toInstant(timestamp)).isEqualTo(instant);
    }

    @ParameterizedTest
    @CsvSource({"PT0S, 0, 0", "PT1.5S, 1, 500000000", "PT-2S, -2, 0", "PT-1.25S, -1, -250000000"})
    void convertsDurations(Duration duration, long seconds, int nanos) {
        var proto = com.google.protobuf.Duration.newBuilder().setSeconds(seconds).setNanos(nanos).build();

        assertThat(ProtoTime.toProto(duration)).isEqualTo(proto);
        assertThat(ProtoTime.toDuration(proto)).isEqualTo(duration);
        assertThat(ProtoTime.toNanos(proto)).isEqualTo(duration.toNanos());
    }
}
