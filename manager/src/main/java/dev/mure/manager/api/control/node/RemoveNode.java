package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.object.VolumeViews;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.location.NodeRemoval;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RemoveNodeResponse;
import dev.mure.v1.SoleCopy;
import java.util.List;
import java.util.Optional;

/**
 * Removes a node permanently, after a manager's {@linkplain VoterRemoval vote}. One transaction deletes the node,
 * records its id as removed, and terminates its tasks, which can no longer be observed. Slots with data on the node wait
 * until a user releases the data. The error messages are Docker's.
 */
record RemoveNode(RemoveNodeRequest request, Membership membership, KnownLeader leadership)
        implements
            Decision<RemoveNodeResponse> {

    /** Validates the request, and returns the vote that the node still has. */
    VoterRemoval.Votes votes(ClusterState pending) throws RejectedException {
        Node node = ObjectLookup.unambiguousNode(pending, request.getNode());
        if (isVoter(node) && leadership.isInContactWith(node.getId())) {
            throw mustBeDemoted(node);
        }
        requireDown(node, request.getForce());
        return isVoter(node)
                ? new VoterRemoval.Votes(node.getId(), List.of(node.getManager().getRaftPeerId()))
                : VoterRemoval.Votes.NONE;
    }

    @Override
    public DecisionResult<RemoveNodeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Node node = ObjectLookup.unambiguousNode(pending, request.getNode());
        if (isVoter(node)) {
            throw mustBeDemoted(node);
        }
        requireDown(node, request.getForce());
        List<Mutation> mutations = NodeRemoval.of(pending, node, request.getReleaseVolumes());
        List<SoleCopy> lost = SoleCopies.lostWith(pending, node.getId());

        return new DecisionResult<>(mutations, Optional.empty(), RemoveNodeResponse.newBuilder()
                .setId(node.getId())
                .addAllVolumes(new VolumeViews(pending).lostVolumes(node.getId()))
                .addAllLostBackups(SoleCopies.names(lost, SoleCopy.Kind.BACKUPS))
                .addAllLost(lost)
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
