package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ColdStartDetectorTest {

    /** This member is elected in term 9. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "it is the first leader, 9, 7, true",
        "the first leader wrote nothing, 8, 7, true",
        "the first leader has recorded the cold start, 8, 8, false",
        "it restarted under a working leader, 7, 7, false"})
    void aStartIsColdUntilALeaderHasWritten(String situation, long firstLeaderTerm, long lastWriteTerm, boolean cold) {
        ColdStartDetector detector = new ColdStartDetector();
        detector.onLeaderFound(firstLeaderTerm);
        detector.onWriteApplied(lastWriteTerm);
        detector.onLeaderFound(9);

        assertThat(detector.isColdStart()).as(situation).isEqualTo(cold);
    }
}
