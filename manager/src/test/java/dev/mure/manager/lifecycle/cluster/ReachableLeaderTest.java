package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.InMemoryManager.FakeLeadership;
import dev.mure.manager.api.common.InMemoryManager.FakeQuorum;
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
