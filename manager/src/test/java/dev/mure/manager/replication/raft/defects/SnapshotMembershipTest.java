package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIRST;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIVE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FOUR;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.THREE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.at;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.write;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.writes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.Directories;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A snapshot's chunks carry the leader's latest membership. Ratis adopts it from any chunk, and under its original
 * index. A member that falls back to an older membership can commit with a minority.
 */
@Timeout(120)
class SnapshotMembershipTest {

    @TempDir
    Path dir;

    @Test
    void aDeposedLeadersChunkKeepsTheMembership() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(2, FIRST, List.of(group.membership(at(2, 1), FOUR)));

            assertThat(group.installSnapshot(at(1, 10), group.membership(FIRST, THREE)))
                    .isEqualTo(InstallSnapshotResult.NOT_LEADER);

            assertThat(group.voters()).hasSameElementsAs(FOUR);
        }
    }

    @Test
    void aLateChunkOfTheCurrentLeaderKeepsTheMembership() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, List.of(write(at(1, 1)), group.membership(at(1, 2), FOUR)));

            assertThat(group.beginSnapshot(at(1, 1), group.membership(FIRST, THREE)))
                    .isEqualTo(InstallSnapshotResult.SUCCESS);

            assertThat(group.voters()).hasSameElementsAs(FOUR);
        }
    }

    @Test
    void anAppendKeepsTheMembershipOfASnapshot() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.installSnapshot(at(1, 10), group.membership(at(1, 20), FIVE));

            assertThat(group.append(1, at(1, 10), writes(1, 11, 11))).isEqualTo(AppendResult.SUCCESS);

            assertThat(group.voters()).hasSameElementsAs(FIVE);
            group.restart();
            assertThat(group.voters()).hasSameElementsAs(FIVE);
        }
    }

    @Test
    void theLogSupersedesTheMembershipOfASnapshot() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.installSnapshot(at(1, 10), group.jointMembership(at(1, 20), THREE, FOUR));

            group.append(2, at(1, 10), List.of(group.membership(at(2, 11), THREE)));

            assertThat(group.voters()).hasSameElementsAs(THREE);
            group.restart();
            assertThat(group.voters()).hasSameElementsAs(THREE);
        }
    }

    @Test
    void aCrashAfterASnapshotRevivesNoUncommittedMembership() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, List.of(write(at(1, 1)), group.jointMembership(at(1, 2), THREE, FOUR)));
            SavedFiles oldLog = new SavedFiles(group.logDir(), "log_*");
            group.installSnapshot(at(2, 10), group.membership(at(2, 1), THREE));
            group.stopAfterPurge();
            oldLog.restore();

            group.restart();

            assertThat(group.voters()).hasSameElementsAs(THREE);
        }
    }

    @Test
    void aCrashBeforeASnapshotIsPublishedLeavesTheMembershipToTheLog() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            SavedFiles oldLog = new SavedFiles(group.logDir(), "log_*");
            SavedFiles oldAppliedIndex = new SavedFiles(group.dataDir(), "raft-applied");
            group.installSnapshot(at(1, 2), group.membership(at(1, 20), FIVE));
            group.stopAfterPurge();
            Directories.deleteTree(group.logDir().resolveSibling("sm"));
            oldLog.restore();
            oldAppliedIndex.restore();
            group.restart();

            group.append(1, FIRST, List.of(write(at(1, 1)), group.membership(at(1, 2), FOUR)));
            group.restart();

            assertThat(group.voters()).hasSameElementsAs(FOUR);
        }
    }

    @Test
    void aSlowApplyThreadDoesNotOverwriteTheMembershipOfASnapshot() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall apply = Internals.stallApply(group.member())) {
            group.append(1, FIRST, List.of(group.membership(at(1, 1), FOUR)));
            group.commit(1, at(1, 1));
            apply.awaitReached();
            group.installSnapshot(at(1, 10), group.membership(at(1, 5), FIVE));
            apply.resume();
            group.awaitApplied(10);
            group.stopAfterPurge();

            group.restart();

            assertThat(group.voters()).hasSameElementsAs(FIVE);
        }
    }
}
