package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineInstanceTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            # container exited   | engine started       | now                  | exited with the previous engine instance
            2026-01-01T10:00:00Z, 2026-01-01T10:00:05Z, 2026-01-01T10:01:00Z, true
            0001-01-01T00:00:00Z, 2026-01-01T10:00:05Z, 2026-01-01T10:01:00Z, true
            2026-01-01T10:00:30Z, 2026-01-01T10:00:05Z, 2026-01-01T10:01:00Z, false
            # The clock was an hour ahead when the host booted.
            2026-01-01T10:00:30Z, 2026-01-01T11:00:05Z, 2026-01-01T10:01:00Z, false
            """)
    void anExitBeforeTheEngineStartBelongsToThePreviousInstance(Instant exitTime, Instant engineStart, Instant now,
            boolean expected) {
        assertThat(new EngineInstance(engineStart).startedAfter(exitTime, now)).isEqualTo(expected);
    }
}
