package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.InMemoryManager.FakeLeadership;
import dev.mure.manager.api.common.InMemoryManager.FakeQuorum;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReachableLeaderTest {

    private final FakeLeadership leadership = new FakeLeadership();
    private final ReachableLeader reachable = new ReachableLeader("m2", leadership, new FakeQuorum());

    @Test
    void aKnownButUnreachableLeaderCountsAsNoLeader() {
        leadership.leader = Optional.of("silent");
        assertThat(reachable.leaderId()).isEmpty();
        leadership.leader = Optional.of("m1");
        assertThat(reachable.leaderId()).contains("m1");
        leadership.leader = Optional.empty();
        assertThat(reachable.leaderId()).isEmpty();
    }

    @Test
    void aStalledManagerHasNoLeaderForItsAgents() {
        leadership.leader = Optional.of("m1");

        assertThat(new ReachableLeader("stalled", leadership, new FakeQuorum()).leaderId()).isEmpty();
    }
}
