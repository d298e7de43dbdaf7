package dev.mure.manager.replication.raft.defects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.MembershipException;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.Reflection;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Any exception restarts a follower's appender, such as when the leader purges an entry just as it reads it. */
@Timeout(120)
class AppenderRestartTest {

    @TempDir
    Path dir;

    @Test
    void aFailedJoinKeepsTheRestartedAppenderOfAVoter() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(3)) {
            RaftMember leader = cluster.leader();
            RaftMember follower = cluster.followers().getFirst();
            AtomicBoolean failed = failNextRead(leader, follower);
            assertReceivesWrite(cluster, follower, "before");
            assertThat(failed).isTrue();

            Internals.failJoins(leader);
            Voter joiner = voter(cluster, cluster.startJoiner("n3"));
            assertThatThrownBy(() -> leader.voterChanges().admit(joiner, TestCluster.TIMEOUT))
                    .isInstanceOf(MembershipException.class);

            assertReceivesWrite(cluster, follower, "after");
        }
    }

    @Test
    void aJoinerWhoseAppenderFailsStillGetsTheLog() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(1)) {
            RaftMember joiner = cluster.startJoiner("n1");
            AtomicBoolean failed = failNextRead(cluster.leader(), joiner);

            cluster.leader().voterChanges().admit(voter(cluster, joiner), TestCluster.TIMEOUT);

            assertThat(failed).isTrue();
            assertReceivesWrite(cluster, joiner, "after");
        }
    }

    /** Fails the leader's next read of an entry for the follower. The result is true once that has happened. */
    private static AtomicBoolean failNextRead(RaftMember leader, RaftMember follower) {
        AtomicBoolean failed = new AtomicBoolean();
        Reflection.beforeLogCalls(leader, method -> {
            if (method.equals("getEntryWithData") && Thread.currentThread().getName().contains("->" + follower.peerId())
                    && failed.compareAndSet(false, true)) {
                throw new IllegalStateException("the test fails this read");
            }
        });
        return failed;
    }

    private static void assertReceivesWrite(TestCluster cluster, RaftMember follower, String node) {
        cluster.commitWithRetry(node, node);
        TestCluster.awaitTrue("the follower has the write", () -> follower.feed().current().node(node).isPresent());
    }

    private static Voter voter(TestCluster cluster, RaftMember member) {
        return new Voter(member.peerId(), cluster.settingsOf(member).advertisedAddress());
    }
}
