package dev.mure.manager.replication.raft.voters;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PeerResponsesTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @Test
    void whoHadNoTimeToAnswerANewLeaderIsNotTakenForSilent() {
        Map<String, Duration> silence = Map.of("b", Duration.ofMillis(1_010));
        assertThat(new PeerResponses("a", silence, Duration.ofMillis(10)).hasLedFor(SECOND)).isFalse();
        assertThat(new PeerResponses("a", silence, SECOND).hasLedFor(SECOND)).isTrue();
    }

    @Test
    void theLeaderAndWhoAnsweredInTimeCount() {
        PeerResponses answers =
                new PeerResponses("a", Map.of("b", SECOND, "c", SECOND.plusMillis(1)), Duration.ofHours(1));
        assertThat(answers.isResponsive("a", SECOND)).isTrue();
        assertThat(answers.isResponsive("b", SECOND)).isTrue();
        assertThat(answers.isResponsive("c", SECOND)).isFalse();
        assertThat(answers.isResponsive("d", SECOND)).as("who is no follower").isFalse();
    }
}
