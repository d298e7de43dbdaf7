package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ratis has a follower wait while it is busy with a snapshot, and forgets to count off the parts that it refuses: of one that was given up, or
 * that comes late. Such a follower never stands for election, and if all are such nobody leads any more.
 */
@Timeout(120)
class CandidateAfterRefusalTest {

    @TempDir
    Path dir;

    @Test
    void whoRefusedPartOfASnapshotStandsForElectionAllTheSame() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember leader = cluster.leader();
            for (RaftMember follower : cluster.followersOf(leader)) {
                InstallSnapshotRequestProto part = InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(
                                cluster.network().firstWord(leader.peerId(), follower.peerId()).getServerRequest())
                        .setLeaderTerm(leader.currentTerm())
                        .setSnapshotChunk(SnapshotChunkProto.newBuilder().setRequestId("given up").setRequestIndex(7)
                                .setTermIndex(TermIndexProto.newBuilder().setTerm(1).setIndex(1)))
                        .build();
                assertThat(LateMessage.deliver(cluster.settingsOf(follower).advertisedAddress(), part,
                        RaftServerProtocolServiceStub::installSnapshot))
                        .failsWithin(TestCluster.TIMEOUT)
                        .withThrowableThat().withMessageContaining("ignoring request with chunk index 7");
            }
            cluster.stop(leader);
            cluster.commitSurely("a", "node");
        }
    }
}
