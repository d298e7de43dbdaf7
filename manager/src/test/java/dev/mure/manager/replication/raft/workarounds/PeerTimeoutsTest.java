package dev.mure.manager.replication.raft.workarounds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class PeerTimeoutsTest {

    private static final int HEARTBEATS = 5;

    private final PeerTimeouts timeouts = new PeerTimeouts();
    private final RaftRpcRequestProto ping = PeerTimeouts.ping("b", "a", Duration.ofMillis(600)).getServerRequest();

    @Test
    void assumesAShortTimeoutUntilAPeerAnnouncesItsOwn() {
        assertThat(timeouts.of("b")).hasMillis(150);
        timeouts.record(ping);
        assertThat(timeouts.of("b")).hasMillis(600);
        assertThat(timeouts.of("c")).hasMillis(150);
    }

    @Test
    void aPingWithoutATimeoutWithdrawsTheAnnouncedOne() {
        timeouts.record(ping);
        timeouts.record(ping.toBuilder().clearTimeoutMs().build());
        assertThat(timeouts.of("b")).hasMillis(150);
    }

    @Test
    void ignoresRealVoteRequests() {
        timeouts.record(ping);
        timeouts.record(ping.toBuilder().clearRaftGroupId().clearTimeoutMs().build());
        assertThat(timeouts.of("b")).hasMillis(600);
    }

    @Test
    void theLeaderSendsHeartbeatsAtTheRateThatEachFollowerNeeds(@TempDir Path dir) throws Exception {
        try (TestCluster cluster = new TestCluster(dir, PeerTimeoutsTest::longTimeoutExceptForLast, _ -> {}).grow(3)) {
            RaftMember leader = cluster.leader();
            String patient = cluster.members().get(1).peerId();
            String impatient = cluster.members().get(2).peerId();
            List<String> recipients = new CopyOnWriteArrayList<>();
            cluster.network()
                    .beforeAppend(append -> recipients.add(append.getServerRequest().getReplyId().toStringUtf8()));

            TestCluster.awaitTrue("only the follower with the short timeout gets heartbeats",
                    () -> Collections.indexOfSubList(List.copyOf(recipients),
                            Collections.nCopies(HEARTBEATS, impatient)) >= 0);

            assertThat(cluster.leader()).isSameAs(leader);
            assertThat(leader.voterHealth().reachableVoters(Duration.ofSeconds(1))).contains(patient, impatient);
        }
    }

    /** The last member needs ten heartbeats a second; the others get the minimum of one. */
    private static RaftSettings longTimeoutExceptForLast(RaftSettings settings) {
        return settings.dataDir().endsWith("m2")
                ? settings.withElectionTimeout(Duration.ofMillis(200), Duration.ofMillis(400))
                : TestCluster.withLongTimeouts(settings);
    }
}
