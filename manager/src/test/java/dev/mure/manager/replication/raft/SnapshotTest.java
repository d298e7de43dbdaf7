package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.SnapshotFile;
import dev.mure.manager.replication.raft.disk.SnapshotFilesTest;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
@Tag("raft")
class SnapshotTest {

    @TempDir
    Path dir;

    @Test
    void applyDoesNotBlockWhileASnapshotIsWritten() throws Exception {
        SnapshotDirectory directory = new SnapshotDirectory(3, TestKeys.fresh());
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        SnapshotPolicy everyTwo = new SnapshotPolicy(2, Long.MAX_VALUE, Duration.ofHours(1), 0, 3);
        try (SnapshotWriter writer =
                new SnapshotWriter(everyTwo, SnapshotFilesTest.initDirectory(directory, dir), timeout -> {
                    started.countDown();
                    release.await();
                }, () -> 0, System::nanoTime)) {
            writer.start();
            ClusterState state = SnapshotFilesTest.state(5);
            TestCluster.awaitTrue("the writer accepts a state", () -> {
                writer.onApplied(state, TermIndex.valueOf(1, 1), 10);
                return started.getCount() == 0;
            });
            // The writer is busy, so each of these calls returns immediately.
            for (int i = 2; i < 10_000; i++) {
                writer.onApplied(state, TermIndex.valueOf(1, i), 10);
            }
            assertThat(directory.adopt()).contains(TermIndex.valueOf(1, 1));
            release.countDown();
            TestCluster.awaitTrue("the next snapshot is of the current state", () -> {
                writer.onApplied(state, TermIndex.valueOf(1, 10_000), 10);
                return directory.adopt().filter(TermIndex.valueOf(1, 10_000)::equals).isPresent();
            });
        }
    }

    @Test
    void defersSnapshotsAfterStartingWithALongLogReplay() throws Exception {
        SnapshotDirectory directory = new SnapshotDirectory(3, TestKeys.fresh());
        SnapshotPolicy always = new SnapshotPolicy(1, Long.MAX_VALUE, Duration.ofHours(1), 0, 3);
        AtomicLong now = new AtomicLong();
        try (SnapshotWriter writer =
                new SnapshotWriter(always, SnapshotFilesTest.initDirectory(directory, dir), timeout -> {},
                        () -> 1_000, now::get)) {
            writer.start();
            ClusterState state = SnapshotFilesTest.state(5);
            for (int i = 1; i <= 1_000; i++) {
                writer.onApplied(state, TermIndex.valueOf(1, i), 10);
            }
            now.set(Duration.ofSeconds(9).toNanos());
            for (int i = 1_001; i < 2_000; i++) {
                writer.onApplied(state, TermIndex.valueOf(1, i), 10);
            }
            now.set(Duration.ofSeconds(10).toNanos());
            List<TermIndex> adopted = new ArrayList<>();
            TestCluster.awaitTrue("a snapshot", () -> {
                writer.onApplied(state, TermIndex.valueOf(1, 2_000), 10);
                directory.adopt().ifPresent(adopted::add);
                return !adopted.isEmpty();
            });
            assertThat(adopted).containsExactly(TermIndex.valueOf(1, 2_000));
        }
    }

    @Test
    void eachSnapshotHoldsTheStateAtItsIndex() throws Exception {
        SnapshotPolicy frequent = new SnapshotPolicy(10, Long.MAX_VALUE, Duration.ofHours(1), 5, 1000);
        Map<Long, List<Object>> contentsByIndex = new HashMap<>();
        try (TestCluster cluster =
                new TestCluster(dir, settings -> settings.withSnapshots(frequent), properties -> {}).grow(1)) {
            RaftMember member = cluster.leader();
            for (int i = 0; i < 200; i++) {
                assertThat(cluster.commit("n" + i % 7, "value " + i)).isInstanceOf(CommitOutcome.Applied.class);
                ClusterState state = member.feed().current();
                contentsByIndex.put(state.index(), TestCluster.contents(state));
            }
            Path stateMachineDir = member.identity().groupDir(cluster.settingsOf(member)).resolve("sm");
            int checked = 0;
            for (Path file : Directories.list(stateMachineDir)) {
                Optional<TermIndex> position = SnapshotDirectory.position(file);
                if (position.isPresent()) {
                    ClusterState state = SnapshotFile.read(file, position.get(), TestKeys.fresh());
                    assertThat(TestCluster.contents(state)).isEqualTo(contentsByIndex.get(state.index()));
                    checked++;
                }
            }
            assertThat(checked).isPositive();
        }
    }

    @Test
    void restartsFromTheNewestSnapshotAndRejectsACorruptOne() throws Exception {
        try (TestCluster cluster = BoundedLogTest.cluster(dir).grow(1)) {
            RaftMember member = cluster.leader();
            Path groupDir = member.identity().groupDir(cluster.settingsOf(member));
            for (int i = 0; i < 100; i++) {
                cluster.commitWithRetry("n" + i % 7, "value " + i);
            }
            BoundedLogTest.awaitPurge(cluster, groupDir, 0);
            List<Object> before = TestCluster.contents(member.feed().current());
            cluster.stop(member);
            RaftMember restarted = cluster.restart(member);
            assertThat(restarted.feed().current().index()).as("immediately, from the snapshot").isPositive();
            assertThat(TestCluster.contents(cluster.leader().feed().current())).isEqualTo(before);
            cluster.stop(restarted);

            List<Path> snapshots = Directories.list(groupDir.resolve("sm")).stream()
                    .filter(file -> SnapshotDirectory.position(file).isPresent())
                    .toList();
            Path newest = snapshots.stream()
                    .max(Comparator.comparing(file -> SnapshotDirectory.position(file).orElseThrow()))
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(newest);
            bytes[bytes.length / 2] ^= 1;
            Files.write(newest, bytes);
            assertThatThrownBy(() -> cluster.restart(restarted)).isInstanceOf(RaftStartException.class)
                    .hasMessageContaining(newest.toString())
                    .hasMessageContaining("checksum")
                    .hasMessageContaining("join as a new manager");

            for (Path snapshot : snapshots) {
                Files.delete(snapshot);
            }
            assertThatThrownBy(() -> cluster.restart(restarted)).isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("a snapshot is missing");
        }
    }
}
