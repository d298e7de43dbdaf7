package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReadinessTest {

    private static final Optional<String> QUORUM_LOST = Optional.of("2 of 3 managers are unreachable: …");
    private static final Optional<Instant> NOON = Optional.of(Instant.parse("2026-11-25T12:00:00Z"));

    @Test
    void upToDateMemberWithAKnownLeaderIsReady() {
        assertThat(new Readiness(false, true, Optional.empty(), Optional.empty(), 0, false).notReadyReason()).isEmpty();
        assertThat(new Readiness(false, true, Optional.empty(), Optional.empty(), Readiness.MAX_APPLY_LAG, false)
                .notReadyReason())
                .isEmpty();
    }

    @Test
    void reportsWhyItIsNotReady() {
        assertThat(new Readiness(false, true, QUORUM_LOST, NOON, 0, false).notReadyReason()).isEqualTo(QUORUM_LOST);
        assertThat(new Readiness(false, true, Optional.empty(), NOON, 0, false).notReadyReason().orElseThrow())
                .isEqualTo("no leader has been known since 2026-11-25T12:00:00Z, though enough managers respond;"
                        + " can they reach each other's Raft ports?");
        assertThat(new Readiness(false, true, Optional.empty(), Optional.empty(), 0, true).notReadyReason())
                .contains("this manager does not advance: its log stays behind the leader's");
        assertThat(new Readiness(false, false, Optional.empty(), Optional.empty(), 0, false).notReadyReason())
                .contains("this manager is waiting to be admitted by the leader");
        assertThat(new Readiness(false, true, Optional.empty(), Optional.empty(), 1_204, false).notReadyReason())
                .contains("this manager is catching up: 1204 committed entries are not applied yet");
    }

    /** Stopping is the manager's final state, so other reasons no longer matter. */
    @Test
    void stoppingTakesPrecedenceOverOtherReasons() {
        assertThat(new Readiness(true, false, QUORUM_LOST, NOON, 5_000, false).notReadyReason())
                .contains("this manager is stopping");
    }
}
