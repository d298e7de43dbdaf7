package dev.mure.manager.api.control.node;

import com.google.protobuf.Message;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.Deadline;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;

/**
 * Runs a request that demotes or removes a node. A manager loses its vote first, so that the quorum never depends on
 * it, even if the request is interrupted. A retry after a partial failure resumes where the first attempt stopped.
 */
record VoterRemoval(Decisions decisions, Membership membership, LeaveSwarm leaveSwarm) {

    /** The Raft members of a node that must lose their votes. */
    record Votes(String nodeId, List<String> raftPeerIds) {
        static final Votes NONE = new Votes("", List.of());
    }

    /**
     * Removes the votes, and then commits the change.
     *
     * @param check validates the request and returns the votes, without mutations
     */
    <R extends Message> R run(IdempotentRequest<R> request, Decision<Votes> check, Decision<R> change,
            Duration timeout) throws RejectedException, NotLeadingException, OutcomeUnknownException, StatusException,
            InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Votes votes;
        try {
            votes = decisions.commit((pending, now) -> request.isDecided(pending)
                    ? DecisionResult.unchanged(Votes.NONE)
                    : check.decide(pending, now), timeout);
        } catch (RejectedException rejection) {
            return request.commit(decisions, Decision.rejecting(rejection), deadline.remaining());
        }
        if (votes.raftPeerIds().isEmpty()) {
            return request.commit(decisions, change, deadline.remaining());
        }
        leaveSwarm.transferLeadershipIfSelf(votes.nodeId());
        // The quorum rule depends on which managers respond right now, so its rejection is not recorded.
        for (String raftPeerId : votes.raftPeerIds()) {
            membership.removeVoter(raftPeerId, deadline.remaining());
        }
        // The vote is gone, so no error may claim any more that nothing was changed.
        try {
            return request.commit(decisions, change, deadline.remaining());
        } catch (NotLeadingException e) {
            throw new OutcomeUnknownException(Statuses.message(e));
        } catch (RejectedException e) {
            throw Statuses.of(e).getStatus().asException();
        }
    }
}
