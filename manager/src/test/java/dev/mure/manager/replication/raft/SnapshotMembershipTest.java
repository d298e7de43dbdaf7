package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.voters.Voter;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis bug: a snapshot carries the membership, and Ratis clears the old configuration before it
 * stores the new one. A member whose election started in that window did not find itself in the configuration and shut
 * down.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class SnapshotMembershipTest {

    private static final int ENTRIES = 30;

    @TempDir
    Path dir;

    @Test
    void aMemberKeepsItsConfigurationWhileInstallingASnapshot() throws Exception {
        CompletableFuture<RaftMember> receiver = new CompletableFuture<>();
        BlockingQueue<Set<Voter>> observedVoters = new LinkedBlockingQueue<>();
        try (TestCluster cluster = TestCluster.withFrequentSnapshots(dir).grow(3)) {
            RaftMember offline = cluster.followers().getFirst();
            cluster.writeUntilPurged(offline, ENTRIES / 2);
            cluster.stop(offline);
            cluster.writeUntilPurged(cluster.leader(), 2 * ENTRIES);
            // Ratis logs this message inside that window.
            try (LogHook _ = LogHook.when("org.apache.ratis.server.impl.SnapshotInstallationHandler",
                    "set new configuration", () -> observedVoters.add(receiver.join().voters()))) {
                receiver.complete(cluster.restart(offline));

                assertThat(observedVoters.poll(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).hasSize(3);
            }
        }
    }
}
