package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.MoveVolumeResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Starts the move of a volume and of those that are tied to it.
 *
 * @param id the id that a new move gets
 */
public record MoveVolume(MoveVolumeRequest request, String id, String author) implements Decision<MoveVolumeResponse> {

    @Override
    public DecisionResult<MoveVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        MoveVolumeResponse.Builder response = MoveVolumeResponse.newBuilder().setIndex(pending.index());
        Optional<NamedObject> same = sameMove(pending, request);
        if (same.isPresent()) {
            return DecisionResult.unchanged(response.setMoveId(same.get().getName()).build());
        }
        Optional<VolumeMove> move = resolve(pending, request);
        if (move.isEmpty()) {
            return DecisionResult.unchanged(response.build());
        }
        List<Mutation> mutations =
                MoveStart.mutations(pending, id, move.get().toBuilder().setAuthor(author).build(), nowMillis);
        return new DecisionResult<>(mutations, Optional.empty(),
                response.setMoveId(id).setIndex(NextState.index(pending, mutations)).build());
    }

    /** Returns the move under way that does what the request asks for. */
    public static Optional<NamedObject> sameMove(ClusterState state, MoveVolumeRequest request)
            throws RejectedException {
        String target = nodeId(state, request.getNode());
        String source = sourceId(state, request);
        return VolumeMoves.active(state, request.getName()).filter(object -> {
            VolumeMove move = object.getVolumeMove();
            return !move.hasRestore() && move.getUseOutdated() == request.getUseOutdated()
                    && (target.isEmpty() || target.equals(move.getTargetNodeId()))
                    && (source.isEmpty() || source.equals(move.getSourceNodeId()));
        });
    }

    /** Returns the volumes and nodes of the requested move; empty if the data is on the target already. */
    public static Optional<VolumeMove> resolve(ClusterState state, MoveVolumeRequest request) throws RejectedException {
        NamedObject volume = VolumeViews.find(state, request.getName());
        String target = nodeId(state, request.getNode());
        String source = source(state, volume, sourceId(state, request));
        if (source.equals(target)) {
            MoveStart.requireNoMove(state, volume.getName());
            return Optional.empty();
        }
        return Optional.of(VolumeMove.newBuilder().addAllVolumes(MoveUsers.tiedVolumes(state, volume.getName(), source))
                .setSourceNodeId(source).setTargetNodeId(target).setUseOutdated(request.getUseOutdated()).build());
    }

    /** Data that slots are tied to takes precedence over data that was left behind. */
    private static String source(ClusterState state, NamedObject volume, String requested) throws RejectedException {
        List<VolumeHolder> current = volume.getVolume().getHoldersList().stream()
                .filter(holder -> !holder.getOutdated() && !holder.getDeleting()
                        && (requested.isEmpty() || holder.getNodeId().equals(requested)))
                .toList();
        List<VolumeHolder> used =
                current.stream().filter(holder -> VolumeRecords.users(holder).findAny().isPresent()).toList();
        List<VolumeHolder> sources = used.isEmpty() ? current : used;
        if (sources.size() == 1) {
            return sources.getFirst().getNodeId();
        }
        if (sources.isEmpty() && requested.isEmpty()) {
            return "";
        }
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, sources.isEmpty()
                ? VolumeMoves.nodeName(state, requested) + " has no current data of volume " + volume.getName()
                : "volume " + volume.getName() + " has separate data on " + sources.stream()
                        .map(holder -> VolumeMoves.nodeName(state, holder.getNodeId()))
                        .collect(Collectors.joining(" and "))
                        + ": choose one with --from");
    }

    /** Unlike other references to nodes, the source may name a removed node. */
    private static String sourceId(ClusterState state, MoveVolumeRequest request) throws RejectedException {
        for (VolumeHolder holder : VolumeViews.find(state, request.getName()).getVolume().getHoldersList()) {
            if (!request.getFrom().isEmpty() && holder.getRemovedNodeName().equals(request.getFrom())) {
                return holder.getNodeId();
            }
        }
        return nodeId(state, request.getFrom());
    }

    private static String nodeId(ClusterState state, String reference) throws RejectedException {
        return reference.isEmpty() ? "" : ObjectLookup.node(state, reference).getId();
    }
}
