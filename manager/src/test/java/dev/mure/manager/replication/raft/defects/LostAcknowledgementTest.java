package dev.mure.manager.replication.raft.defects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis sends an entry again only together with the next one, which a leader that is not ready never writes. */
@Timeout(120)
class LostAcknowledgementTest {

    @TempDir
    Path dir;

    @Test
    void aLeaderResendsItsFirstEntryIfTheAcknowledgementIsLost() throws Exception {
        AtomicBoolean losesNext = new AtomicBoolean();
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {})) {
            cluster.network().intercept(new AcknowledgementLoss(losesNext));
            cluster.grow(3);
            RaftMember old = cluster.leader();
            List<RaftMember> followers = cluster.followers();
            TestCluster.awaitTrue("all entries are committed everywhere",
                    () -> followers.stream().allMatch(follower -> follower.commitIndex() == old.lastIndex()));
            cluster.network().isolate(old.peerId());
            losesNext.set(true);

            Internals.startElection(followers.getFirst());

            TestCluster.awaitTrue("the new leader is ready", () -> followers.getFirst().openTerm().isPresent());
            assertThat(losesNext).isFalse();
        }
    }

    /** Breaks one stream instead of sending an acknowledgement. */
    private record AcknowledgementLoss(AtomicBoolean losesNext) implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            return next.startCall(new SimpleForwardingServerCall<>(call) {
                @Override
                public void sendMessage(A message) {
                    if (message instanceof AppendEntriesReplyProto reply && reply.getMatchIndex() > 0
                            && losesNext.getAndSet(false)) {
                        call.close(Status.UNAVAILABLE, new Metadata());
                    } else {
                        super.sendMessage(message);
                    }
                }
            }, headers);
        }
    }
}
