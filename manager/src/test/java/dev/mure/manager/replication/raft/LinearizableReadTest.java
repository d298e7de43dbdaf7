package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: a partitioned leader serves Ratis' own linearizable read from stale state. Mure's
 * read barrier must not.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class LinearizableReadTest {

    @TempDir
    Path dir;

    @Test
    void aReadSeesAllEarlierCommits() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(3)) {
            ReadBarrier barrier = cluster.leader().readBarrier(probe(cluster, cluster.leader()));
            for (int i = 0; i < 20; i++) {
                cluster.commit("node", "value " + i);
                long index = barrier.readIndex(TestCluster.TIMEOUT);
                for (RaftMember follower : cluster.followers()) {
                    assertThat(
                            follower.feed().awaitLog(index, TestCluster.TIMEOUT).node("node").orElseThrow().getName())
                            .isEqualTo("value " + i);
                }
            }
        }
    }

    @Test
    void aPartitionedLeaderRejectsReads() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember oldLeader = cluster.leader();
            ReadBarrier barrier = oldLeader.readBarrier(probe(cluster, oldLeader));
            cluster.commit("node", "old");
            barrier.readIndex(TestCluster.TIMEOUT);

            cluster.network().isolate(oldLeader.peerId());
            // The old leader's term may still be open at this point.
            assertThatThrownBy(() -> barrier.readIndex(TestCluster.TIMEOUT)).isInstanceOf(NotLeaderException.class);
            TestCluster.awaitTrue("the others have a leader",
                    () -> cluster.followersOf(oldLeader).stream().anyMatch(member -> member.openTerm().isPresent()));
            cluster.commitWithRetry("node", "new");
            assertThatThrownBy(() -> barrier.readIndex(TestCluster.TIMEOUT)).isInstanceOf(NotLeaderException.class);
        }
    }

    @Test
    void aFollowerRejectsReads() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 2)) {
            RaftMember follower = cluster.followers().getFirst();
            ReadBarrier barrier = follower.readBarrier(probe(cluster, follower));
            assertThatThrownBy(() -> barrier.readIndex(Duration.ofSeconds(1))).isInstanceOf(NotLeaderException.class);
        }
    }

    /** Returns a probe that behaves like the gRPC one: a partitioned peer does not respond. */
    private static TermProbe probe(TestCluster cluster, RaftMember from) {
        return (peerId, timeout) -> {
            if (!cluster.network().isConnected(from.peerId(), peerId)) {
                throw new IOException("cut by the test");
            }
            return cluster.members().stream()
                    .filter(member -> member.peerId().equals(peerId))
                    .findFirst()
                    .orElseThrow()
                    .currentTerm();
        };
    }
}
