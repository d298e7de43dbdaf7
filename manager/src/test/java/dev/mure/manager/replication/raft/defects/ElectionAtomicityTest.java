package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.defects.ScriptedGroup.THREE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.at;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.MemberRole;
import dev.mure.manager.replication.raft.defects.ScriptedVoters.Reply;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis' election thread locks a wrapper of the division, so it races with the messages of later terms. */
@Timeout(120)
class ElectionAtomicityTest {

    @TempDir
    Path dir;

    @Test
    void anOutdatedVictoryIsVoid() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall victory = winUntil(group, "changeToLeader")) {
            var _ = group.peers().holdReplies();

            Call<Boolean> vote = Call.start(() -> group.vote("b", 3, at(2, 5))).advance("requestVote");
            Call<Boolean> timeout = Call.start(() -> {
                Internals.startPreVote(group.member());
                return true;
            });
            timeout.advance("changeToCandidate");
            victory.resume();

            assertThat(vote.result()).isTrue();
            assertThat(timeout.result()).isTrue();
            assertThat(group.member().currentTerm()).isEqualTo(3);
            assertThat(group.member().role()).as("its role in the term of b").isNotEqualTo(MemberRole.LEADER);
        }
    }

    @Test
    void anElectionDoesNotRaiseTheTermOfAFollower() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Stall nextTerm = winUntil(group, "initElection")) {
            var _ = group.peers().holdReplies();

            Call<Boolean> vote = Call.start(() -> group.vote("b", 5, at(2, 5))).advance("requestVote");
            nextTerm.resume();

            assertThat(vote.result()).isTrue();
            assertThat(group.member().currentTerm()).isEqualTo(5);
        }
    }

    /** Lets the member pass a pre-vote, and stalls its election before the next call of this method. */
    private static Stall winUntil(ScriptedGroup group, String method) {
        CompletableFuture<Reply> replies = group.peers().holdReplies();
        Internals.startPreVote(group.member());
        group.peers().awaitRequest();
        Stall stall = Internals.stallElection(group.member(), method);
        replies.complete(Reply.GRANT);
        stall.awaitReached();
        return stall;
    }
}
