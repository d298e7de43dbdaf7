package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.ProtoTime;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogChunkReaderTest {

    @Test
    void parsesEachTimestampWhateverPrecedesIt() throws Exception {
        List<String> times = List.of("2026-01-02T03:04:05.000000001Z", "2026-01-02T03:04:05.987654320Z",
                "2026-01-02T03:04:05.5Z", "2026-01-02T03:04:05.123456789+01:00", "2026-01-02T03:04:05.000000002Z",
                "2026-01-02T03:04:06.000000000Z", "2025-01-02T03:04:06.000000003Z");
        LogChunkReader reader = new LogChunkReader(
                new ByteArrayInputStream((String.join("  a\n", times) + "  a\n").getBytes(StandardCharsets.UTF_8)));

        for (String time : times) {
            assertThat(ProtoTime.toInstant(reader.next().orElseThrow().getAt())).isEqualTo(Instant.parse(time));
        }
        assertThat(reader.next()).isEmpty();
    }
}
