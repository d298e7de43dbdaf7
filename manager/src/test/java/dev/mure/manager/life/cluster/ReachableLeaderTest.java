package dev.mure.manager.life.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.doors.api.InMemoryManager.FakeLeadership;
import dev.mure.manager.doors.api.InMemoryManager.FakeQuorum;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReachableLeaderTest {

    private final FakeLeadership known = new FakeLeadership();
    private final ReachableLeader reached = new ReachableLeader(known, new FakeQuorum());

    @Test
    void aLeaderThatIsHeardButDoesNotAnswerIsNone() {
        known.leader = Optional.of("silent");
        assertThat(reached.leaderId()).isEmpty();
        known.leader = Optional.of("m1");
        assertThat(reached.leaderId()).contains("m1");
        known.leader = Optional.empty();
        assertThat(reached.leaderId()).isEmpty();
    }
}
