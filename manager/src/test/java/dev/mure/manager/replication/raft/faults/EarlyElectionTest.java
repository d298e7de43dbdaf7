package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.MemberRole;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The election timeout is longer than these tests wait, so every election is an early one. */
@Timeout(120)
@Tag("long")
@Tag("raft")
class EarlyElectionTest {

    private static final int RESETS = 10;

    @TempDir
    Path dir;

    @Test
    void replacesALeaderThatExitsAlthoughTheFirstCandidateLags() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(3)) {
            RaftMember leader = cluster.leader();
            List<RaftMember> ranked =
                    cluster.followers().stream().sorted(Comparator.comparing(RaftMember::peerId)).toList();
            String lagging = ranked.getFirst().peerId();
            cluster.network().hold(lagging);
            cluster.commitWithRetry("n", "missed by the first candidate");

            // In the background, because closing waits for the entries that are held back.
            CompletableFuture<Void> exit = CompletableFuture.runAsync(leader::close);
            TestCluster.awaitTrue("the second candidate wins", () -> ranked.getLast().role() == MemberRole.LEADER);

            cluster.network().release(lagging);
            exit.join();
            assertThat(cluster.commit("n", "after")).isInstanceOf(CommitOutcome.Applied.class);
        }
    }

    @Test
    void resetsStartNoElectionButAnExitBehindAProxyDoes() throws Exception {
        try (ResettingProxy proxy = new ResettingProxy();
                TestCluster cluster = new TestCluster(dir, settings -> behind(proxy, settings), _ -> {}).grow(3)) {
            RaftMember leader = cluster.leader();
            LeaderTerm term = leader.openTerm().orElseThrow();
            for (int i = 0; i < RESETS; i++) {
                proxy.resetAll();
                cluster.commitWithRetry("n", "after reset " + i);
                cluster.awaitConvergence();
            }
            assertThat(term.isOpen()).isTrue();
            assertThat(cluster.members()).allMatch(member -> member.currentTerm() == term.number());

            cluster.stop(leader);

            assertThat(cluster.leader()).isNotSameAs(leader);
        }
    }

    private static RaftSettings behind(ResettingProxy proxy, RaftSettings settings) {
        return TestCluster.withLongTimeouts(RaftSettings.of(settings.dataDir(), settings.bindHost(), settings.port(),
                proxy.listenFor(settings.port())));
    }
}
