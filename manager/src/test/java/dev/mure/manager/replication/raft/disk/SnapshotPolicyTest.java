package dev.mure.manager.replication.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a snapshot is due. */
class SnapshotPolicyTest {

    private static final SnapshotPolicy POLICY = new SnapshotPolicy(100, 1000, Duration.ofMinutes(1), 50, 3);

    @ParameterizedTest(name = "{0} entries of {1} bytes in {2} s after a snapshot of {3} bytes: {4}")
    @CsvSource(textBlock = """
             99,   999, 59,     0, false
            100,   999, 59,     0, true
             99, 1000, 59,     0, true
             99,   999, 60,     0, true
             99, 1000, 59, 4000, true
             99, 1000, 59, 8000, false
             99, 2000, 59, 8000, true
            100, 1000, 59, 8000, true
            """)
    void isDueWhenAnyThresholdIsReached(long entries, long bytes, long seconds, long newestBytes, boolean due) {
        assertThat(POLICY.isDue(entries, bytes, Duration.ofSeconds(seconds), newestBytes))
                .isEqualTo(due);
    }
}
