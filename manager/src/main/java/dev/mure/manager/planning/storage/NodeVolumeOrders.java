package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.storage.backups.BackupMoves;
import dev.mure.manager.planning.storage.backups.BackupOrders;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.moves.MoveOrders;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeOrders;
import java.util.ArrayList;
import java.util.List;

/** Derives the complete set of a node's volume orders from the state. Orders are never stored. */
public final class NodeVolumeOrders {

    private NodeVolumeOrders() {}

    public static VolumeOrders of(ClusterState state, String nodeId) {
        VolumeOrders.Builder orders = VolumeOrders.newBuilder();
        MoveOrders.addTo(orders, state, nodeId);
        BackupOrders.addTo(orders, state, nodeId);
        return orders.build();
    }

    /** Returns the nodes of running moves and backups, whose orders also depend on other objects and on nodes. */
    public static List<String> busyNodeIds(ClusterState state) {
        List<String> nodeIds = new ArrayList<>();
        VolumeMoves.active(state).forEach(move -> nodeIds.addAll(affectedNodeIds(move)));
        for (NamedObject record : BackupRecords.all(state)) {
            if (record.getVolumeBackups().hasRun() || BackupMoves.isAnyMoving(record.getVolumeBackups())
                    || record.getVolumeBackups().getLocationsList().stream().anyMatch(BackupRecords::isDeleting)) {
                nodeIds.addAll(affectedNodeIds(record));
            }
        }
        return nodeIds;
    }

    /** Returns the nodes that may have orders because of this version of an object. */
    public static List<String> affectedNodeIds(NamedObject changed) {
        List<String> nodeIds = new ArrayList<>();
        if (changed.hasVolumeMove()) {
            VolumeMove move = changed.getVolumeMove();
            nodeIds.addAll(List.of(move.getSourceNodeId(), move.getTargetNodeId()));
            VolumeMoves.restores(move).forEach(restore -> nodeIds.add(restore.getNodeId()));
        }
        if (changed.hasVolumeBackups()) {
            VolumeBackups backups = changed.getVolumeBackups();
            nodeIds.addAll(List.of(backups.getNodeId(), backups.getRun().getSourceNodeId()));
            for (BackupLocation location : backups.getLocationsList()) {
                nodeIds.addAll(List.of(location.getNodeId(), location.getVerification().getNodeId(),
                        location.getMove().getTargetNodeId()));
            }
        }
        for (VolumeHolder holder : changed.getVolume().getHoldersList()) {
            if (holder.getOutdated()) {
                nodeIds.add(holder.getNodeId());
            }
        }
        return nodeIds;
    }
}
