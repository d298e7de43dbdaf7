package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.Deadline;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Node;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Handles node updates. A manager that is demoted loses its vote first, so that the quorum never depends on it, even if
 * the update is interrupted. If that manager is the leader, it transfers leadership and the next leader continues. A
 * retry after a partial failure resumes where the first attempt stopped.
 */
final class NodeUpdates {

    private final Decisions decisions;
    private final Membership membership;
    private final LeaveSwarm leaveSwarm;

    NodeUpdates(Decisions decisions, Membership membership, LeaveSwarm leaveSwarm) {
        this.decisions = decisions;
        this.membership = membership;
        this.leaveSwarm = leaveSwarm;
    }

    UpdateNodeResponse update(UpdateNodeRequest request, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        if (request.getRole() == CertificateRole.CERTIFICATE_ROLE_WORKER) {
            Optional<Node> node = decisions.commit(nodeToDemote(request), timeout);
            if (node.isPresent()) {
                removeVoters(node.get().getId(), deadline);
            }
        }
        return decisions.commit(
                new IdempotentRequest<>(ControlGrpc.getUpdateNodeMethod(), request,
                        new UpdateNode(request)),
                deadline.remaining());
    }

    /** Resolves the node to demote, if the request is valid and has not been decided before. */
    private static Decision<Optional<Node>> nodeToDemote(UpdateNodeRequest request) {
        return (pending, now) -> {
            if (IdempotentRequest.isRecorded(pending, ControlGrpc.getUpdateNodeMethod(), request)) {
                return DecisionResult.unchanged(Optional.empty());
            }
            DecisionResult<UpdateNodeResponse> _ = new UpdateNode(request).decide(pending, now);
            return DecisionResult.unchanged(Optional.of(ObjectLookup.node(pending, request.getNode())));
        };
    }

    private void removeVoters(String nodeId, Deadline deadline)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        List<String> voters = membership.votersOf(nodeId);
        if (!voters.isEmpty()) {
            leaveSwarm.transferLeadershipIfSelf(nodeId);
        }
        for (String raftPeerId : voters) {
            membership.removeVoter(raftPeerId, deadline.remaining());
        }
    }
}
