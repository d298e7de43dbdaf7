package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CancelVolumeMoveResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;

/** Cancels the move or restore of a volume. The planner then withdraws its tasks. */
public record CancelVolumeMove(String name) implements Decision<CancelVolumeMoveResponse> {

    @Override
    public DecisionResult<CancelVolumeMoveResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        NamedObject object = VolumeMoves.active(pending, name).orElseThrow(() -> new RejectedException(
                RejectedException.Kind.FAILED_PRECONDITION,
                "volume " + ObjectLookup.formatReference(name) + " is not being moved or restored"));
        VolumeMove move = object.getVolumeMove();
        if (move.getPhase() == VolumeMove.Phase.SWITCHED) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "it is too late to cancel: "
                    + VolumeMoves.nodeName(pending, move.getTargetNodeId()) + " has taken over volume " + name
                    + "; if that does not finish, see 'mure explain'");
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutObject(object.toBuilder()
                .setVolumeMove(move.toBuilder().setCancelling(true).setCancelledByUser(true)
                        .setMessage("a user cancelled it")))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                CancelVolumeMoveResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
