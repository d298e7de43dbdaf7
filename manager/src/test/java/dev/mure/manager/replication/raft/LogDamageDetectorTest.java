package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogDamageDetectorTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                                 | snapshot | committed | last | damaged
            an empty member                        | -1       | -1        | -1   | false
            all entries are committed              | -1       | 9         | 9    | false
            a committed entry is missing           | -1       | 9         | 8    | true
            all entries are missing                | -1       | 9         | -1   | true
            a snapshot covers the missing entries  | 9        | 9         | -1   | false
            a snapshot covers only some of them    | 8        | 9         | -1   | true
            """)
    void detectsLostEntries(String name, long snapshot, long committed, long last, boolean damaged) {
        assertThat(new LogDamageDetector(new FixedLog(snapshot, committed, last)).isDamaged()).isEqualTo(damaged);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                            | term | index | damaged
            the same entry                    | 1    | 6     | false
            an entry beyond the log           | 2    | 10    | false
            an uncommitted entry differs      | 2    | 7     | false
            the last committed entry differs  | 2    | 6     | true
            the snapshot's last entry differs | 2    | 3     | true
            an entry under the snapshot       | 2    | 2     | false
            """)
    void comparesTheLeadersEntry(String name, long term, long index, boolean damaged) {
        LogDamageDetector detector = new LogDamageDetector(new FixedLog(3, 6, 9));

        detector.onLeaderNamed(TermIndex.valueOf(term, index));

        assertThat(detector.isDamaged()).isEqualTo(damaged);
    }

    @Test
    void aConflictEndsOnlyWhenALeaderSharesThatEntry() {
        LogDamageDetector detector = new LogDamageDetector(new FixedLog(3, 6, 9));
        detector.onLeaderNamed(TermIndex.valueOf(2, 5));

        detector.onLeaderNamed(TermIndex.valueOf(1, 4));
        assertThat(detector.isDamaged()).isTrue();

        detector.onLeaderNamed(TermIndex.valueOf(1, 5));
        assertThat(detector.isDamaged()).isFalse();
    }

    @Test
    void damageIsFatalOnceItHasLasted() {
        LogDamageDetector detector = new LogDamageDetector(new FixedLog(-1, 9, 8));

        for (int i = 1; i < LogDamageDetector.POLLS_UNTIL_FATAL; i++) {
            assertThat(detector.poll(() -> false)).isEmpty();
        }

        assertThat(detector.poll(() -> false)).contains("it ends at index 8, but was committed up to index 9");
    }

    /** No leader could end the conflict if the others need this member's vote once their disks are restored. */
    @Test
    void aLeaderThatHasLostHistoryDoesNotMakeThisLogDamaged() {
        LogDamageDetector detector = new LogDamageDetector(new FixedLog(3, 6, 9));
        detector.onLeaderNamed(TermIndex.valueOf(2, 5));
        for (int i = 1; i < LogDamageDetector.POLLS_UNTIL_FATAL; i++) {
            assertThat(detector.poll(() -> false)).isEmpty();
        }

        assertThat(detector.poll(() -> true)).isEmpty();

        assertThat(detector.isDamaged()).isFalse();
    }

    /** A log whose entries all have term 1. */
    private record FixedLog(long snapshotIndex, long commitIndex, long lastIndex) implements LogDamageDetector.Log {
        @Override
        public Optional<TermIndex> lastEntry() {
            return entryAt(lastIndex);
        }

        @Override
        public Optional<TermIndex> entryAt(long index) {
            return index < 0 || index > lastIndex ? Optional.empty() : Optional.of(TermIndex.valueOf(1, index));
        }
    }
}
