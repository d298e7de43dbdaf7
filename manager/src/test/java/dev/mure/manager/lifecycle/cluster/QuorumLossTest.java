package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuorumLossTest {

    private static final ZoneId UTC = ZoneOffset.UTC;
    private static final Instant NOW = Instant.parse("2026-11-25T12:02:00Z");
    private static final QuorumLoss.UnreachableManager M2 =
            new QuorumLoss.UnreachableManager("m2", "10.0.0.2:7370", Instant.parse("2026-11-25T12:01:05.7Z"));
    private static final QuorumLoss.UnreachableManager M3 =
            new QuorumLoss.UnreachableManager("m3", "10.0.0.3:7370", Instant.parse("2026-11-24T23:59:59Z"));

    private static final String ADVICE =
            "more than half must be online: start them again, or, only if they are gone for good, recover the"
                    + " cluster from a remaining one with 'mure manager recover'";

    @Test
    void listsTheUnreachableManagersWithTimestamps() {
        assertThat(QuorumLoss.of(3, List.of(M3, M2), NOW, UTC)).contains("2 of 3 managers are unreachable: "
                + "m2 (10.0.0.2:7370) since 12:01:05, m3 (10.0.0.3:7370) since 2026-11-24 23:59:59; "
                + ADVICE);
    }

    @Test
    void aMajorityIsEnough() {
        assertThat(QuorumLoss.of(3, List.of(M2), NOW, UTC)).isEmpty();
        assertThat(QuorumLoss.of(5, List.of(M2, M3), NOW, UTC)).isEmpty();
        assertThat(QuorumLoss.of(1, List.of(), NOW, UTC)).isEmpty();
    }

    @Test
    void halfIsNotEnough() {
        assertThat(QuorumLoss.of(2, List.of(M2), NOW, UTC)).contains("1 of 2 managers is unreachable: "
                + "m2 (10.0.0.2:7370) since 12:01:05; " + ADVICE);
        assertThat(QuorumLoss.of(4, List.of(M2, M3), NOW, UTC)).isPresent();
        assertThat(List.of(1, 2, 3, 4, 5)).extracting(QuorumLoss::quorumSize).containsExactly(1, 2, 2, 3, 3);
    }
}
