package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.object.VolumeViews;
import dev.mure.manager.planning.storage.NodeRemoval;
import dev.mure.manager.planning.storage.VolumeRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RemoveNodeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Removes a node permanently. A manager loses its vote first, so that the quorum never depends on it, even if the
 * removal is interrupted. Then one transaction deletes the node, records its id as removed, and terminates its tasks,
 * which can no longer be observed. Slots with data on the node wait until a user releases the data. A retry after a
 * partial failure resumes where the first attempt stopped. The error messages are Docker's.
 */
final class RemoveNode {

    private final Decisions decisions;
    private final Membership membership;
    private final KnownLeader leadership;

    RemoveNode(Decisions decisions, Membership membership, KnownLeader leadership) {
        this.decisions = decisions;
        this.membership = membership;
        this.leadership = leadership;
    }

    RemoveNodeResponse remove(RemoveNodeRequest request, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Optional<Node> voter = decisions.commit(voterToRemove(request), timeout);
        if (voter.isPresent()) {
            membership.removeVoter(voter.get().getManager().getRaftPeerId(), deadline.remaining());
        }
        return decisions.commit(
                new IdempotentRequest<>(ControlGrpc.getRemoveNodeMethod(), request,
                        (pending, now) -> remove(pending, request)),
                deadline.remaining());
    }

    /** Returns the node if it is a manager that still has a vote. A node without one is left to the second step. */
    private Decision<Optional<Node>> voterToRemove(RemoveNodeRequest request) {
        return (pending, now) -> {
            if (IdempotentRequest.isRecorded(pending, ControlGrpc.getRemoveNodeMethod(), request)) {
                return DecisionResult.unchanged(Optional.empty());
            }
            Node node = ObjectLookup.unambiguousNode(pending, request.getNode());
            if (isVoter(node) && leadership.isInContactWith(node.getId())) {
                throw mustBeDemoted(node);
            }
            requireDown(node, request.getForce());
            return DecisionResult.unchanged(Optional.of(node).filter(this::isVoter));
        };
    }

    private DecisionResult<RemoveNodeResponse> remove(ClusterState pending, RemoveNodeRequest request)
            throws RejectedException {
        Node node = ObjectLookup.unambiguousNode(pending, request.getNode());
        if (isVoter(node)) {
            throw mustBeDemoted(node);
        }
        requireDown(node, request.getForce());
        List<Mutation> mutations = NodeRemoval.of(pending, node, request.getReleaseVolumes());
        VolumeViews volumes = new VolumeViews(pending);
        return new DecisionResult<>(mutations, Optional.empty(), RemoveNodeResponse.newBuilder()
                .setId(node.getId())
                .addAllVolumes(VolumeRecords.onNode(pending, node.getId())
                        .stream()
                        .map(volume -> volumes.lostVolume(volume, node.getId()))
                        .toList())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private boolean isVoter(Node node) {
        return node.hasManager() && membership.isVoter(node.getManager().getRaftPeerId());
    }

    private static RejectedException mustBeDemoted(Node node) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "node " + node.getId()
                + " is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal:"
                + " run 'mure node demote', or 'mure swarm leave' there, or stop it");
    }

    private static void requireDown(Node node, boolean force) throws RejectedException {
        boolean down = !node.hasSession() || node.getState() == NodeState.NODE_STATE_DOWN;
        if (!down && !force) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "node " + node.getId()
                    + " is not down and can't be removed: stop its agent first, or use --force");
        }
    }
}
