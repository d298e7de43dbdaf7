package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.LogFiles;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.replication.raft.feed.Subscription;
import dev.mure.node.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the log stays bounded. By default Ratis takes no snapshots and retains the whole log, and a single dead
 * member prevents the others from purging.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
public class BoundedLogTest {

    private static final SnapshotPolicy FREQUENT_SNAPSHOTS =
            new SnapshotPolicy(25, 1 << 20, Duration.ofHours(1), 10, 2);

    @TempDir
    Path dir;

    @Test
    void aDeadMemberDoesNotBlockPurgingAndCatchesUpFromASnapshot() throws Exception {
        try (TestCluster cluster = cluster(dir).grow(3)) {
            RaftMember lagging = cluster.followers().getFirst();
            cluster.stop(lagging);
            for (int i = 0; i < 150; i++) {
                cluster.commitWithRetry("n" + i % 20, "value " + i);
            }
            for (RaftMember member : List.of(cluster.leader(), cluster.followersOf(cluster.leader()).stream()
                    .filter(other -> other != lagging)
                    .findFirst()
                    .orElseThrow())) {
                Path groupDir = member.identity().groupDir(cluster.settingsOf(member));
                awaitPurge(cluster, groupDir, 50);
                TestCluster.awaitTrue("old snapshots are gone", () -> snapshotCount(groupDir) <= 2);
            }

            RaftMember restarted = cluster.restartDisconnected(lagging);
            try (Subscription subscription = restarted.feed().subscribe("test", _ -> true)) {
                cluster.network().reconnect(restarted.peerId());
                // The member's previous state index was 0, so catching up required the leader's snapshot.
                cluster.awaitConvergence();
                TestCluster.awaitTrue("the subscriber was notified of a full change", () -> wasRestored(subscription));
            }
            // The state machine keeps working afterwards: more entries, its own snapshot, leadership.
            cluster.commitWithRetry("after", "the snapshot");
            cluster.awaitConvergence();
            cluster.stop(cluster.leader());
            cluster.restartStopped();
            cluster.commitWithRetry("after", "another leader");
            cluster.awaitConvergence();
        }
    }

    /** Creates a cluster with small log segments, so that there is something to purge. */
    static TestCluster cluster(Path dir) {
        return new TestCluster(dir, settings -> settings.withSnapshots(FREQUENT_SNAPSHOTS),
                BoundedLogTest::smallSegments);
    }

    private static void smallSegments(RaftProperties properties) {
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("4KB"));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("4KB"));
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    }

    /** Keeps committing, because a snapshot that is due while the writer is busy waits for the next entry. */
    static void awaitPurge(TestCluster cluster, Path groupDir, long upTo) {
        TestCluster.awaitTrue("the log in " + groupDir + " is purged", () -> {
            boolean purged = firstIndex(groupDir) > upTo;
            if (!purged) {
                cluster.commitWithRetry("n0", "triggers a snapshot");
            }
            return purged;
        });
    }

    private static boolean wasRestored(Subscription subscription) {
        try {
            return TestCluster.restored(subscription.take(Duration.ZERO));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public static long firstIndex(Path groupDir) {
        try {
            return LogFiles.segments(groupDir.resolve("current")).getFirst().first();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static long snapshotCount(Path groupDir) {
        try {
            return Directories.list(groupDir.resolve("sm")).stream().filter(file -> !file.toString().endsWith(".md5"))
                    .count();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
