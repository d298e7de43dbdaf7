package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.BoundedLogTest;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: it sends no heartbeats during a snapshot transfer, and both sides count only a
 * complete chunk as a sign of liveness. If a chunk takes longer than the election timeout, a leader that depends on
 * that follower repeatedly loses its quorum.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class LargeSnapshotTest {

    private static final SnapshotPolicy FREQUENT_SNAPSHOTS = new SnapshotPolicy(10, 1 << 20, Duration.ofHours(1), 1, 2);
    private static final int RECORDS = 10;
    private static final int RECORD_BYTES = 500_000;
    /** Transferring the whole snapshot takes five seconds at this rate. */
    private static final long BYTES_PER_SECOND = 1_000_000;
    private static final Duration RETRY_PERIOD = Duration.ofSeconds(3);

    @TempDir
    Path dir;

    @Test
    void regainsQuorumAfterASlowSnapshotTransfer() throws Exception {
        try (TestCluster cluster =
                new TestCluster(dir,
                        settings -> TestCluster.withCommitTimeout(settings.withSnapshots(FREQUENT_SNAPSHOTS),
                                TestCluster.TIMEOUT),
                        properties -> {}).grow(3)) {
            RaftMember lagging = cluster.followers().getFirst();
            cluster.stop(lagging);
            for (int i = 0; i < 3 * RECORDS; i++) {
                cluster.commitWithRetry("n" + i % RECORDS, String.valueOf(i % 10).repeat(RECORD_BYTES));
            }
            RaftMember leader = cluster.leader();
            Path groupDir = leader.identity().groupDir(cluster.settingsOf(leader));
            TestCluster.awaitTrue("the log is purged",
                    () -> BoundedLogTest.firstIndex(groupDir) > RECORDS);
            cluster.stop(
                    cluster.followersOf(leader).stream().filter(other -> other != lagging).findFirst().orElseThrow());

            cluster.network().throttleSnapshots(BYTES_PER_SECOND);
            RaftMember restarted = cluster.restart(lagging);
            cluster.commitWithRetry("after", "the snapshot");

            assertThat(restarted.feed().awaitIndex(cluster.leader().feed().current().index(), TestCluster.TIMEOUT)
                    .recordCount())
                    .isEqualTo(RECORDS + 1);
        }
    }

    /** The leader starts sending the snapshot while the member is down, and must not wait long for responses. */
    @Test
    void anOfflineMemberGetsItsSnapshotAsSoonAsItReturns() throws Exception {
        try (TestCluster cluster =
                new TestCluster(dir, settings -> settings.withSnapshots(FREQUENT_SNAPSHOTS), properties -> {})
                        .grow(3)) {
            RaftMember offline = cluster.followers().getFirst();
            cluster.stop(offline);
            for (int i = 0; i < 3 * RECORDS; i++) {
                cluster.commitWithRetry("n" + i % RECORDS, String.valueOf(i % 10).repeat(RECORD_BYTES));
            }
            long purgedNanos = System.nanoTime();
            TestCluster.awaitTrue("several attempts at the snapshot", () -> {
                cluster.commitWithRetry("small", "changed");
                return System.nanoTime() - purgedNanos > RETRY_PERIOD.toNanos();
            });

            RaftMember restarted = cluster.restart(offline);
            assertThat(restarted.feed().awaitIndex(cluster.leader().feed().current().index(), TestCluster.TIMEOUT)
                    .recordCount())
                    .isEqualTo(RECORDS + 1);
        }
    }
}
