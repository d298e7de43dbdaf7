package dev.mure.manager.planning.storage;

import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMoveOrBuilder;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Looks up moves and restores in the state, and interprets their phases. */
public final class VolumeMoves {

    private static final String ID_PREFIX = "volume-move/";

    private VolumeMoves() {}

    /** Returns the id of the object of the move with this name. */
    public static String objectId(String name) {
        return ID_PREFIX + name;
    }

    /** Returns all retained moves, oldest first. */
    public static List<NamedObject> all(ClusterState state) {
        if (!state.hasNamedObjects(NamedObject.KindCase.VOLUME_MOVE)) {
            return List.of();
        }
        return state.objects(NamedObject.KindCase.VOLUME_MOVE).stream()
                .sorted(Comparator.comparingLong(object -> object.getMeta().getCreatedVersion())).toList();
    }

    /** Returns the moves that have not ended, oldest first. */
    public static List<NamedObject> active(ClusterState state) {
        return all(state).stream().filter(object -> isActive(object.getVolumeMove())).toList();
    }

    /** Returns the move or restore of the volume that is under way. A volume has at most one. */
    public static Optional<NamedObject> active(ClusterState state, String volume) {
        return latest(state, volume).filter(object -> isActive(object.getVolumeMove()));
    }

    /** Returns the newest retained move or restore of the volume. */
    public static Optional<NamedObject> latest(ClusterState state, String volume) {
        return all(state).stream().filter(object -> object.getVolumeMove().getVolumesList().contains(volume))
                .reduce((older, newer) -> newer);
    }

    public static boolean isActive(VolumeMoveOrBuilder move) {
        return move.getPhase() != VolumeMove.Phase.COMPLETED && move.getPhase() != VolumeMove.Phase.CANCELLED;
    }

    /** True if the move has issued orders for a step whose results are still missing, or that has failed. */
    static boolean awaitsResults(VolumeMoveOrBuilder move) {
        return switch (move.getPhase()) {
            case EXTRACTING, COPYING, CATCHING_UP, FINISHING, SWITCHED ->
                    move.getDoneVolumesCount() < move.getVolumesCount();
            case PREPARING, STOPPING, COMPLETED, CANCELLED, PHASE_UNSPECIFIED, UNRECOGNIZED -> false;
        };
    }

    /** Returns the node that executes the current step. */
    public static String executingNodeId(VolumeMoveOrBuilder move) {
        return move.getPhase() == VolumeMove.Phase.EXTRACTING ? move.getRestore().getNodeId() : move.getTargetNodeId();
    }

    /** Returns the node from which the target copies; empty if it copies nothing. */
    static Optional<String> servingNodeId(VolumeMoveOrBuilder move) {
        String nodeId = move.hasRestore() ? move.getRestore().getNodeId() : move.getSourceNodeId();
        return move.getUseOutdated() || nodeId.equals(move.getTargetNodeId()) ? Optional.empty() : Optional.of(nodeId);
    }

    /** Returns the node's name for messages, also if the node was removed. */
    public static String nodeName(ClusterState state, String nodeId) {
        return state.node(nodeId).map(node -> NodeReference.of(state, node))
                .or(() -> VolumeRecords.removedNodeName(state, nodeId)).orElse(nodeId);
    }
}
