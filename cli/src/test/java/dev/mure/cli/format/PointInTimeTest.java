package dev.mure.cli.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PointInTimeTest {
    private static final Instant NOW = Instant.parse("2026-01-02T13:00:00Z");
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @CsvSource({
        "2026-01-02T13:23:37Z,2026-01-02T13:23:37Z",
        "2026-01-02T13:23:37.123456789+01:00,2026-01-02T12:23:37.123456789Z",
        "2026-01-02T13:23:37,2026-01-02T12:23:37Z",
        "2026-01-02T13:23,2026-01-02T12:23:00Z",
        "2026-01-02,2026-01-01T23:00:00Z",
        "1136073600.000000001,2006-01-01T00:00:00.000000001Z",
        "2026-01-02 13:23,2026-01-02T12:23:00Z",
        "2026-01-02 13:23:37Z,2026-01-02T13:23:37Z",
        "today,2026-01-01T23:00:00Z",
        "yesterday,2025-12-31T23:00:00Z",
        "1d,2026-01-01T13:00:00Z",
        "1d12h,2026-01-01T01:00:00Z",
        "42m,2026-01-02T12:18:00Z",
        "1h30m,2026-01-02T11:30:00Z"})
    void parsesTimesAndDurations(String text, Instant time) {
        assertThat(PointInTime.parse(text, NOW, ZONE)).isEqualTo(time);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "recently", "1day", "1d5", "2026-13-01", "2026-01-02T25:00:00Z", "5", "1700000000000"})
    void rejectsInvalidTimes(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> PointInTime.parse(text, NOW, ZONE));
    }
}
