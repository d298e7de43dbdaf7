package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: it compares members by id, so it treats a new address under an existing id as no
 * change and reports success.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class AddressChangeTest {

    @TempDir
    Path dir;

    @Test
    void aMemberDoesNotRestartAtADifferentAddress() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember moved = cluster.followers().getFirst();
            RaftSettings before = cluster.settingsOf(moved);
            cluster.stop(moved);
            RaftSettings after = TestCluster.settings(before.dataDir(), FreePorts.next());

            assertThatThrownBy(() -> RaftBootstrap.restart(after, TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining(moved.peerId() + ", is a member at " + before.advertisedAddress()
                            + " and can't move to " + after.advertisedAddress())
                    .hasMessageContaining("mure node demote");

            RaftMember restarted = cluster.restart(moved);
            TestCluster.awaitTrue("the member is back at its address", () -> restarted.leaderPeerId().isPresent());
            cluster.awaitConvergence();
        }
    }

    @Test
    void rejoiningDoesNotChangeAnAddress() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 2)) {
            RaftMember leader = cluster.leader();
            RaftMember other = cluster.followers().getFirst();
            assertThatThrownBy(
                    () -> leader.voterChanges().admit(new Voter(other.peerId(), "127.0.0.1:1"), TestCluster.TIMEOUT))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("can't move to 127.0.0.1:1");
            assertThat(leader.voters()).extracting(Voter::address)
                    .contains(cluster.settingsOf(other).advertisedAddress());
        }
    }
}
