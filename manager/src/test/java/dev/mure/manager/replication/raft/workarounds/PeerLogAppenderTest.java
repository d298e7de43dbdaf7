package dev.mure.manager.replication.raft.workarounds;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.mure.manager.Loggers;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that followers are notified of a commit immediately. */
@Timeout(120)
@Tag("long")
@Tag("raft")
class PeerLogAppenderTest {

    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(8);

    private static final int ROUNDS = 500;
    private static final int STOPS = 10;
    private static final int WRITES_IN_FLIGHT = 100;

    @TempDir
    Path dir;

    @Test
    void followersApplyACommitLongBeforeTheNextHeartbeat() throws Exception {
        try (TestCluster cluster = withRareHeartbeats()) {
            assertAppliedByFollowers(cluster, cluster.commitWithRetry("node", "told soon"));
        }
    }

    @Test
    void aFollowerAppliesAnEntryCommittedBeforeItWasSent() throws Exception {
        try (TestCluster cluster = withRareHeartbeats()) {
            cluster.commitWithRetry("node", "seen by all");
            String slow = cluster.followers().getFirst().peerId();
            cluster.network().hold(slow);
            cluster.commitWithRetry("node", "on its way");
            CommitOutcome.Applied unsent = cluster.commitWithRetry("node", "not sent yet");
            cluster.network().release(slow);
            assertAppliedByFollowers(cluster, unsent);
        }
    }

    /** Submits the second write alternately before the first one completes and right after it. */
    @Test
    void backToBackWritesLoseNoCommitNotification() throws Exception {
        try (TestCluster cluster = withRareHeartbeats()) {
            cluster.commitWithRetry("node", "first");
            LeaderTerm term = cluster.leader().openTerm().orElseThrow();
            for (int round = 0; round < ROUNDS; round++) {
                CompletableFuture<CommitOutcome> first = term.submit(TestCluster.put(term, "node", round + ".1"));
                if (round % 2 == 0) {
                    TestCluster.awaitOutcome(first);
                }
                CompletableFuture<CommitOutcome> next = term.submit(TestCluster.put(term, "node", round + ".2"));
                assertAppliedByFollowers(cluster, (CommitOutcome.Applied) TestCluster.awaitOutcome(next));
            }
        }
    }

    /** Heartbeats use a separate connection, which is not yet established when a term starts. */
    @Test
    void aTermStartsWithAnEntryNotAHeartbeat() throws Exception {
        try (TestCluster cluster = withRareHeartbeats()) {
            assertThat(cluster.leader().transferLeadership(TestCluster.TIMEOUT)).isTrue();
            assertAppliedByFollowers(cluster, cluster.commitWithRetry("node", "by the next leader"));
            String leader = cluster.leader().peerId();
            for (RaftMember follower : cluster.followers()) {
                assertThat(cluster.network().firstAppend(leader, follower.peerId()).getEntriesList()).isNotEmpty();
            }
        }
    }

    /** Follower responses still arrive after the leader's log has been closed. */
    @Test
    void aLeaderThatStopsDuringWritesLogsNoErrors() throws Exception {
        ListAppender<ILoggingEvent> errors = new ListAppender<>();
        errors.list = new CopyOnWriteArrayList<>();
        errors.start();
        Logger logger = Loggers.named(GrpcLogAppender.class.getName());
        logger.setLevel(Level.ERROR);
        logger.addAppender(errors);
        List<String> peers;
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            peers = cluster.members().stream().map(RaftMember::peerId).toList();
            for (int round = 0; round < STOPS; round++) {
                RaftMember leader = cluster.leader();
                LeaderTerm term = leader.openTerm().orElseThrow();
                for (int write = 0; write < WRITES_IN_FLIGHT; write++) {
                    CompletableFuture<CommitOutcome> _ =
                            term.submit(TestCluster.put(term, "node", "write " + write));
                }
                cluster.stop(leader);
                cluster.restart(leader);
            }
        } finally {
            logger.detachAppender(errors);
            logger.setLevel(null);
        }
        // Clusters of other tests share the logger.
        assertThat(errors.list).extracting(ILoggingEvent::getFormattedMessage)
                .noneMatch(error -> peers.stream().anyMatch(error::contains));
    }

    private TestCluster withRareHeartbeats() throws Exception {
        return new TestCluster(dir, TestCluster::withLongTimeouts,
                properties -> GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 1)).grow(3);
    }

    private static void assertAppliedByFollowers(TestCluster cluster, CommitOutcome.Applied commit) throws Exception {
        for (RaftMember follower : cluster.followers()) {
            assertThat(follower.feed().awaitIndex(commit.stateIndex(), APPLY_TIMEOUT).index())
                    .isGreaterThanOrEqualTo(commit.stateIndex());
        }
    }
}
