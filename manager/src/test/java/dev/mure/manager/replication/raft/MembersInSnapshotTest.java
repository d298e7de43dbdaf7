package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * With a snapshot comes who the members are, and before Ratis notes that it forgets what it knew. A member whose election began in that
 * moment found that it was none, and closed itself.
 */
@Timeout(120)
class MembersInSnapshotTest {

    private static final int ENTRIES = 30;

    @TempDir
    Path dir;

    @Test
    void aMemberThatIsSentASnapshotKnowsAllTheTimeThatItIsOne() throws Exception {
        CompletableFuture<RaftMember> receiver = new CompletableFuture<>();
        BlockingQueue<Set<Voter>> known = new LinkedBlockingQueue<>();
        try (TestCluster cluster = TestCluster.withSmallSnapshots(dir).grow(3)) {
            RaftMember away = cluster.followers().getFirst();
            cluster.writeUntilPurged(away, ENTRIES / 2);
            cluster.stop(away);
            cluster.writeUntilPurged(cluster.leader(), 2 * ENTRIES);
            // Ratis says so just in that moment.
            try (LogHook _ = LogHook.when("org.apache.ratis.server.impl.SnapshotInstallationHandler",
                    "set new configuration", () -> known.add(receiver.join().voters()))) {
                receiver.complete(cluster.restart(away));

                assertThat(known.poll(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).hasSize(3);
            }
        }
    }
}
