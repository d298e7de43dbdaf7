package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.FillableDisk;
import dev.mure.manager.replication.raft.FillableDisk.Lack;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.Reflection;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.node.DurableFiles;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fills the real file system of a cluster's only member. Its preallocated log still accepts entries. */
@Timeout(120)
@EnabledIf(value = "canMount", disabledReason = "needs root")
@Tag("long")
@Tag("raft")
class FullDiskTest {

    private FillableDisk disk;
    private TestCluster cluster;
    private RaftMember first;
    private RaftSettings settings;

    static boolean canMount() {
        return FillableDisk.IS_SUPPORTED;
    }

    @BeforeEach
    void startMember(@TempDir Path dir) throws Exception {
        disk = FillableDisk.mount(dir.resolve("m0"));
        cluster = TestCluster.of(dir, 1);
        cluster.commitWithRetry("a", "before");
        first = cluster.leader();
        settings = cluster.settingsOf(first);
    }

    @AfterEach
    void stopMember() {
        cluster.close();
        disk.close();
    }

    /** If it went on, a purge would delete the membership's entry, and after a restart it would lead alone. */
    @ParameterizedTest
    @EnumSource
    void aMemberThatCannotStoreAMembershipExitsAndKnowsItAfterARestart(Lack lack) throws Exception {
        RaftMember second = cluster.startJoiner("n1");
        disk.fill(lack, 0);

        Voter voter = new Voter(second.peerId(), cluster.settingsOf(second).advertisedAddress());
        // The change may be committed, and so succeed, before the member applies it.
        Throwable _ = catchThrowable(() -> first.voterChanges().admit(voter, TestCluster.TIMEOUT));

        assertThat(first.fatalError()).succeedsWithin(TestCluster.TIMEOUT).satisfies(reason -> {
            assertThat(reason.kind()).isEqualTo(FatalReason.Kind.LOG_FAILED);
            assertThat(reason.message()).contains("No space left on device");
        });
        cluster.stop(first);
        assertThat(VotersFile.members(settings, first.identity())).as("the previous file").hasSize(1);

        disk.free();

        assertThat(cluster.restart(first).voters()).hasSize(2);
        cluster.commitWithRetry("b", "after");
        cluster.awaitConvergence();
    }

    @ParameterizedTest
    @EnumSource
    void aStartOnAFullDiskDamagesNothing(Lack lack) throws Exception {
        cluster.stop(first);
        // Each further block or inode lets the start fail at a later step.
        for (int spare = 0; spare < 3; spare++) {
            disk.fill(lack, spare);
            try {
                RaftMember started = cluster.restart(first);
                TestCluster.awaitTrue("the member exits or leads",
                        () -> started.fatalError().isDone() || started.openTerm().isPresent());
                cluster.stop(started);
                first = started;
            } catch (RaftStartException e) {
                assertThat(e).hasMessageContaining("No space left on device");
            }
        }
        disk.free();

        RaftMember restarted = cluster.restart(first);

        cluster.commitWithRetry("b", "after");
        assertThat(restarted.feed().current().node("a")).isPresent();
    }

    @Test
    void failedWritesLeaveNoTemporaryFiles() throws Exception {
        SnapshotDirectory snapshots = (SnapshotDirectory) Reflection.read(first, "snapshotDirectory");
        disk.fill(Lack.BLOCKS, 0);

        assertThatIOException().isThrownBy(() -> snapshots.write(first.feed().current(), TermIndex.valueOf(1, 1)));
        assertThatIOException().isThrownBy(() -> DurableFiles.replace(VotersFile.path(settings), "content"));

        assertThat(settings.dataDir()).isDirectoryNotContaining("glob:**.tmp");
        assertThat(first.identity().groupDir(settings).resolve("sm")).isEmptyDirectory();
    }
}
