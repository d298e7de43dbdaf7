package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Directories;
import dev.mure.v1.Batch;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reverts a member, so that the group loses an entry which another member has applied. */
@Tag("long")
@Tag("raft")
class DivergedMemberTest {

    @TempDir
    Path dir;

    @Test
    void aDivergedMemberKeepsItsStateUntilItContinuesFromACopy() throws Exception {
        try (TestCluster cluster = TestCluster.withFrequentSnapshots(dir).grow(3)) {
            beginLeadership(cluster, 11);
            cluster.awaitConvergence();
            RaftMember diverged = cluster.leader();
            RaftMember absent = cluster.followersOf(diverged).getFirst();
            RaftMember reverted = cluster.followersOf(diverged).getLast();
            Path revertedDir = cluster.settingsOf(reverted).dataDir();
            cluster.stop(reverted);
            copy(revertedDir, dir.resolve("copy"));
            reverted = cluster.restart(reverted);
            cluster.stop(absent);
            cluster.commitWithRetry("lost", "lost");
            awaitApplied(diverged, "lost");
            // A leader may apply an entry before it has flushed it, and records only what is both.
            cluster.commitWithRetry("lost too", "lost");
            cluster.stop(diverged);
            cluster.stop(reverted);
            Directories.deleteTree(revertedDir);
            copy(dir.resolve("copy"), revertedDir);
            cluster.restart(absent);
            cluster.restart(reverted);
            beginLeadership(cluster, 13);
            // From now on the leader can only send a snapshot.
            long divergedIndex = diverged.feed().logIndex();
            cluster.writeUntilPurged(cluster.leader(), divergedIndex + 5);

            RaftMember returned = cluster.restart(diverged);

            TestCluster.awaitTrue("it knows that it is diverged",
                    () -> returned.histories().current().prevailing().isPresent());
            TestCluster.awaitTrue("it gets no heartbeats", () -> returned.leaderPeerId().isEmpty());
            assertThat(returned.feed().current().node("lost")).isPresent();
            assertThat(returned.feed().logIndex()).isLessThanOrEqualTo(divergedIndex);

            RaftSettings settings = cluster.settingsOf(returned);
            StateCopy copy = cluster.leader().copyFor(returned.peerId());
            cluster.stop(returned);
            RestoredMember.writeReplacement(settings, dir.resolve("new"), cluster.keysOf(settings),
                    returned.identity(), copy);
            Directories.deleteTree(settings.dataDir());
            Files.move(dir.resolve("new"), settings.dataDir());
            // The quorum now needs the member.
            cluster.stop(cluster.followers().stream().filter(member -> member != returned).findFirst().orElseThrow());
            RaftMember replaced = cluster.restart(returned);
            cluster.commitWithRetry("later", "later");
            awaitApplied(replaced, "later");
            assertThat(replaced.feed().current().node("lost")).isEmpty();
        }
    }

    private static void awaitApplied(RaftMember member, String nodeId) {
        TestCluster.awaitTrue(nodeId + " is applied", () -> member.feed().current().node(nodeId).isPresent());
    }

    /** Commits what a leader's first entry does. */
    private static void beginLeadership(TestCluster cluster, long id) {
        TestCluster.awaitTrue("a leadership is recorded", () -> {
            RaftMember leader = cluster.leader();
            ClusterState state = leader.feed().current();
            return History.leadershipOf(state) == id
                    || leader.openTerm().filter(term -> record(term, state, id)).isPresent();
        });
    }

    private static boolean record(LeaderTerm term, ClusterState state, long id) {
        Cluster next =
                History.withLeadership(state.cluster().orElse(Cluster.getDefaultInstance()), id, state.index() + 1);
        try {
            return TestCluster.awaitOutcome(term.submit(Batch.newBuilder()
                    .setTerm(term.number())
                    .addTransactions(Transaction.newBuilder().addMutations(Mutation.newBuilder().setPutCluster(next)))
                    .build())) instanceof CommitOutcome.Applied;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
