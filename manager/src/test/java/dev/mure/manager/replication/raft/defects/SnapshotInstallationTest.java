package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIRST;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.THREE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.at;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.writes;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis replaces the log with a received snapshot in several steps, and mishandles the states between them. */
@Timeout(120)
class SnapshotInstallationTest {

    @TempDir
    Path dir;

    /** As the leader, the member would send the stale entries to others as committed. */
    @Test
    void aSnapshotReplacesALongerConflictingLog() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, writes(1, 1, 20));

            group.installSnapshot(at(2, 10), group.membership(at(2, 1), THREE));

            assertThat(group.append(2, at(2, 10), writes(2, 11, 11))).isEqualTo(AppendResult.SUCCESS);
            assertThat(group.log().getStartIndex()).isEqualTo(11);
            assertThat(group.log().getLastEntryTermIndex()).isEqualTo(at(2, 11));
        }
    }

    @Test
    void aMemberContinuesAfterACrashThatLeftItsOldLog() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            SavedFiles oldLog = new SavedFiles(group.logDir(), "log_*");
            group.installSnapshot(at(1, 10), group.membership(FIRST, THREE));
            group.stopAfterPurge();
            oldLog.restore();

            group.restart();

            assertThat(group.append(1, at(1, 10), writes(1, 11, 11))).isEqualTo(AppendResult.SUCCESS);
            group.restart();
            assertThat(group.log().getLastEntryTermIndex()).isEqualTo(at(1, 11));
        }
    }

    /** The log would start after the second snapshot, the state end at the first, and nothing be applied again. */
    @Test
    @Timeout(45) // A member in that state does not close either.
    void aSnapshotThatArrivesWhileAnotherIsLoadingIsLoadedToo() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE);
                Stall load = Internals.stallAfterLoad(group.member())) {
            group.installSnapshot(at(1, 10), group.membership(FIRST, THREE));
            load.awaitReached();

            Call<InstallSnapshotResult> second =
                    Call.start(() -> group.installSnapshot(at(1, 20), group.membership(FIRST, THREE)));
            second.advance("awaitReload");
            load.resume();

            assertThat(second.result()).isEqualTo(InstallSnapshotResult.SUCCESS);
            group.awaitApplied(20);
        }
    }

    @Test
    void aMemberThatIsLoadingASnapshotVotesForNoShorterLog() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE);
                Stall load = Internals.stallBeforeLoad(group.member())) {
            group.append(1, FIRST, writes(1, 1, 5));
            group.installSnapshot(at(1, 10), group.membership(FIRST, THREE));
            load.awaitReached();

            assertThat(group.vote("b", 2, at(1, 3))).isFalse();
            assertThat(group.vote("b", 3, at(1, 10))).isTrue();
        }
    }
}
