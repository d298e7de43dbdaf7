package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.DiskCheck;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.node.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against two Ratis pitfalls. A leader repeats a failed snapshot transfer ten times a second and holds each copy
 * in memory until its timeout, which fills the heap. A follower that cannot store the snapshot still reports that it is
 * healthy.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class FailedSnapshotTransferTest {

    private TestCluster cluster;
    private RaftMember lagging;

    @BeforeEach
    void startCluster(@TempDir Path dir) throws Exception {
        cluster = TestCluster.withFrequentSnapshots(dir).grow(3);
        lagging = cluster.followers().getFirst();
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @Test
    void aFollowerThatDiesDuringATransferGetsTheNextOneWhenItReturns() throws Exception {
        cluster.network().rejectSnapshots();
        RaftMember leader = leaveBehind();
        int earlier = cluster.network().snapshotTransfers();
        cluster.network().reconnect(lagging.peerId());
        TestCluster.awaitTrue("a transfer has begun", () -> cluster.network().snapshotTransfers() > earlier);
        cluster.network().isolate(lagging.peerId());
        AtomicInteger heartbeats = new AtomicInteger();
        cluster.network().beforeAppend(append -> {
            if (append.getServerRequest().getReplyId().toStringUtf8().equals(lagging.peerId())) {
                heartbeats.incrementAndGet();
            }
        });
        long term = leader.currentTerm();
        int before = cluster.network().snapshotTransfers();

        TestCluster.awaitTrue("the leader has tried many times", () -> heartbeats.get() > 20);

        long newLeaders = cluster.leader().currentTerm() - term;
        assertThat((long) cluster.network().snapshotTransfers() - before).isLessThanOrEqualTo(2 + newLeaders);
        cluster.network().heal();
        cluster.awaitConvergence();
    }

    @Test
    void aTransferThatKeepsFailingIsRepeatedLessAndLessOften() throws Exception {
        cluster.network().rejectSnapshots();
        long term = leaveBehind().currentTerm();
        int before = cluster.network().snapshotTransfers();
        long startNanos = System.nanoTime();

        cluster.network().reconnect(lagging.peerId());
        TestCluster.awaitTrue("four more transfers", () -> cluster.network().snapshotTransfers() >= before + 4);

        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        assumeTrue(cluster.leader().currentTerm() == term, "a new leader starts without a delay");
        assertThat(elapsed).isGreaterThan(Duration.ofMillis(1_500));
        assertThat(lagging.fatalError()).as("its disk is sound").isNotDone();
        cluster.network().heal();
        cluster.awaitConvergence();
    }

    /** Root may write anywhere, so the paths are blocked. {@code DiskFaultsIT} fails a real file system. */
    @Test
    void aFollowerThatCannotStoreTheSnapshotExits() throws Exception {
        leaveBehind();
        RaftSettings settings = cluster.settingsOf(lagging);
        Path incoming = lagging.identity().groupDir(settings).resolve("tmp");
        Directories.deleteTree(incoming);
        Files.createFile(incoming);
        Files.createDirectory(DiskCheck.path(settings));

        cluster.network().heal();

        assertThat(lagging.fatalError()).succeedsWithin(TestCluster.TIMEOUT).extracting(FatalReason::kind)
                .isEqualTo(FatalReason.Kind.LOG_FAILED);
    }

    /** Isolates the follower until it needs a snapshot, and returns the leader. */
    private RaftMember leaveBehind() {
        cluster.network().isolate(lagging.peerId());
        cluster.commitWithRetry("missed", "by the follower");
        RaftMember leader = cluster.leader();
        cluster.writeUntilPurged(leader, leader.feed().logIndex());
        return leader;
    }
}
