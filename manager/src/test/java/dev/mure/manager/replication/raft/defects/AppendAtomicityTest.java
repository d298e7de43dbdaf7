package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIRST;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIVE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FOUR;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.THREE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.at;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.writes;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis checks an append under the division's monitor, but writes it to the log after releasing that. */
@Timeout(120)
class AppendAtomicityTest {

    @TempDir
    Path dir;

    @Test
    void aVoteDoesNotOvertakeAnAppend() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall stall = Internals.stallAppend(group.member())) {
            Call<AppendResult> append = Call.start(() -> group.append(1, FIRST, writes(1, 1, 1)));
            stall.awaitReached();

            Call<Boolean> vote = Call.start(() -> group.vote("b", 2, FIRST)).advance("requestVote");
            stall.resume();

            assertThat(append.result()).isEqualTo(AppendResult.SUCCESS);
            assertThat(vote.result()).as("voted for a log without the acknowledged entry").isFalse();
        }
    }

    @Test
    void aDeposedLeadersAppendDoesNotTruncateCommittedEntries() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall stall = Internals.stallAppend(group.member())) {
            Call<AppendResult> deposed = Call.start(() -> group.append(1, FIRST, writes(1, 1, 1)));
            stall.awaitReached();

            Call<AppendResult> current = Call.start(() -> {
                assertThat(group.append(2, FIRST, writes(2, 1, 2))).isEqualTo(AppendResult.SUCCESS);
                AppendResult committed = group.commit(2, at(2, 2));
                group.awaitApplied(2);
                return committed;
            });
            current.advance("appendEntriesAsync");
            stall.resume();

            assertThat(deposed.result()).isEqualTo(AppendResult.SUCCESS);
            assertThat(current.result()).isEqualTo(AppendResult.SUCCESS);
            assertThat(group.log().getLastEntryTermIndex()).isEqualTo(at(2, 2));
        }
    }

    /** As the next leader, the member would otherwise write its own entries where the append then truncates them. */
    @Test
    void aMembersOwnElectionDoesNotOvertakeAnAppend() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall stall = Internals.stallAppend(group.member())) {
            Call<AppendResult> append = Call.start(() -> group.append(1, FIRST, writes(1, 1, 1)));
            stall.awaitReached();

            Call<Long> lastIndexAsCandidate = Call.start(() -> {
                group.transferLeadership(FIRST);
                return group.member().lastIndex();
            });
            lastIndexAsCandidate.advance("startLeaderElection");
            stall.resume();

            assertThat(append.result()).isEqualTo(AppendResult.SUCCESS);
            assertThat(lastIndexAsCandidate.result()).isEqualTo(1);
        }
    }

    @Test
    void aTruncationKeepsTheMembershipsOfTheNewEntries() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, writes(1, 1, 1));

            group.append(2, FIRST, List.of(group.membership(at(2, 1), FOUR), group.membership(at(2, 2), FIVE)));

            assertThat(group.voters()).hasSameElementsAs(FIVE);
        }
    }

    @Test
    void aTruncationRemovesTheMembershipsOfTheOldEntries() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, List.of(group.jointMembership(at(1, 1), THREE, FOUR)));

            group.append(2, FIRST, writes(2, 1, 1));

            assertThat(group.voters()).hasSameElementsAs(THREE);
        }
    }

    @Test
    void aLateCopyOfAnAppendKeepsLaterMemberships() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            List<LogEntryProto> early = writes(1, 1, 1);
            group.append(1, FIRST, early);
            group.append(1, at(1, 1), List.of(group.membership(at(1, 2), FOUR)));

            assertThat(group.append(1, FIRST, early)).isEqualTo(AppendResult.SUCCESS);

            assertThat(group.voters()).hasSameElementsAs(FOUR);
        }
    }
}
