package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupGroup;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BackupMove;
import dev.mure.v1.BackupOrder;
import dev.mure.v1.BackupRun;
import dev.mure.v1.BackupVerification;
import dev.mure.v1.CopyRepositoryOrder;
import dev.mure.v1.DeleteRepositoryOrder;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumeResult;
import java.util.ArrayList;
import java.util.List;

/** Derives the orders of backups from the state, and records their results. */
public final class BackupOrders {

    private BackupOrders() {}

    /** Adds a node's orders, and the mirrors that it keeps. */
    public static void addTo(VolumeOrders.Builder orders, ClusterState state, String nodeId) {
        for (NamedObject record : BackupRecords.all(state)) {
            VolumeBackups backups = record.getVolumeBackups();
            BackupRun run = backups.getRun();
            if (backups.getNodeId().equals(nodeId)) {
                orders.addBackedUpVolumes(record.getName());
            }
            if (hasValidAttempt(state, record)) {
                VolumeOrder order = VolumeOrder.newBuilder().setOperationId(run.getOperationId())
                        .setVolume(record.getName()).build();
                if (run.getSourceNodeId().equals(nodeId)) {
                    orders.addOrders(
                            order.toBuilder().setId(run.getOperationId() + "-serve").setServe(serve(state, record)));
                }
                if (backups.getNodeId().equals(nodeId)) {
                    orders.addOrders(order.toBuilder().setId(run.getOperationId()).setBackup(backup(state, record)));
                }
            }
            for (BackupLocation location : backups.getLocationsList()) {
                addLocationOrder(orders, state, record, location, nodeId);
                addMoveOrder(orders, state, record, location, nodeId);
            }
        }
    }

    private static void addLocationOrder(VolumeOrders.Builder orders, ClusterState state, NamedObject record,
            BackupLocation location, String nodeId) {
        int number = location.getRepositoryNumber();
        BackupVerification verification = location.getVerification();
        if (BackupRecords.isDeleting(location)) {
            // A restore may still be reading the original of a repository that has moved.
            if (location.getNodeId().equals(nodeId) && !VolumeMoves.readsBackups(state, record.getName())) {
                orders.addOrdersBuilder().setId(location.getDeleteOrderId())
                        .setOperationId(location.getDeleteOrderId()).setVolume(record.getName())
                        .setDeleteRepository(DeleteRepositoryOrder.newBuilder().setRepositoryNumber(number));
            }
        } else if (verification.getNodeId().equals(nodeId)) {
            orders.addOrdersBuilder().setId(verification.getOrderId()).setOperationId(verification.getOrderId())
                    .setVolume(record.getName()).getVerifyBuilder()
                    .setRepository(BackupLocations.repository(state, record.getVolumeBackups(), location));
        }
    }

    private static void addMoveOrder(VolumeOrders.Builder orders, ClusterState state, NamedObject record,
            BackupLocation location, String nodeId) {
        BackupMove move = location.getMove();
        if (move.getOperationId().isEmpty()) {
            return;
        }
        VolumeOrder.Builder order =
                VolumeOrder.newBuilder().setOperationId(move.getOperationId()).setVolume(record.getName());
        if (location.getNodeId().equals(nodeId)) {
            orders.addOrders(order.setId(move.getOperationId() + "-serve").setServe(ServeOrder.newBuilder()
                    .setReaderNodeId(move.getTargetNodeId()).setRepositoryNumber(location.getRepositoryNumber())));
        } else if (move.getTargetNodeId().equals(nodeId)) {
            int number = record.getVolumeBackups().getLocationsList().stream()
                    .filter(other -> other.getNodeId().equals(nodeId))
                    .mapToInt(other -> other.getRepositoryNumber() + 1).max().orElse(0);
            orders.addOrders(order.setId(BackupMoves.orderId(move)).setCopyRepository(CopyRepositoryOrder.newBuilder()
                    .setSource(VolumeMoves.source(state, location.getNodeId())).setFirstNumber(number)));
        }
    }

    /**
     * True if an attempt is in progress, and its source has the volume's current data. {@link BackupPlanner} withdraws
     * any other attempt, but the leader may be skipping that planner.
     */
    private static boolean hasValidAttempt(ClusterState state, NamedObject record) {
        BackupRun run = record.getVolumeBackups().getRun();
        return !run.getOperationId().isEmpty() && !VolumeMoves.suspendsBackups(state, record.getName())
                && BackupRecords.currentHolders(state, record.getName()).stream()
                        .anyMatch(holder -> holder.getNodeId().equals(run.getSourceNodeId()));
    }

    private static ServeOrder serve(ClusterState state, NamedObject record) {
        VolumeBackups backups = record.getVolumeBackups();
        BackupRun run = backups.getRun();
        return ServeOrder.newBuilder()
                .setReaderNodeId(backups.getNodeId())
                .setGeneration(VolumeRecords.holder(state, record.getName(), run.getSourceNodeId())
                        .map(VolumeHolder::getGeneration).orElse(0L))
                .setMaxPause(run.getPolicy().getMaxPause())
                .addAllBefore(run.getPolicy().getBeforeList())
                .setGroupId(BackupGroups.ofAttempt(run).map(BackupGroup::getId).orElse(""))
                .build();
    }

    private static BackupOrder backup(ClusterState state, NamedObject record) {
        VolumeBackups backups = record.getVolumeBackups();
        BackupRun run = backups.getRun();
        BackupOrder.Builder order = BackupOrder.newBuilder()
                .setSource(VolumeMoves.source(state, run.getSourceNodeId()))
                .setSeries(backups.getSeries())
                .setCompleteMoment(backups.getCompleteMoment())
                .setKeep(run.getPolicy().getKeep())
                .setManual(!backups.getStatus().getRunsList().getLast().hasDue() && !run.getReplacesLost())
                // A move or restore raises the generation.
                .setStartedEmpty(backups.getStartedEmpty() && serve(state, record).getGeneration() <= 1);
        BackupGroups.ofAttempt(run).ifPresent(order::setGroup);
        for (BackupDestination destination : run.getPolicy().getDestinationsList()) {
            BackupLocation location = BackupLocations.next(backups, destination, backups.getNodeId());
            order.addRepositories(BackupLocations
                    .repository(state, backups, location.toBuilder().setDestination(destination).build())
                    .setSearchSuccessors(!destination.getS3().isEmpty()
                            && !location.getNewest().getSeries().equals(backups.getSeries()))
                    .addAllParts(BackupChecks.dueParts(backups, location))
                    .setPartCount(BackupChecks.PART_COUNT));
        }
        return order.build();
    }

    /** Returns the objects that a node's result changes; none if it is not for a standing order of a backup. */
    public static List<NamedObject> record(ClusterState state, String nodeId, VolumeResult result, long nowMillis) {
        if (result.getOrderId().isEmpty()) {
            return List.of();
        }
        for (NamedObject record : BackupRecords.all(state)) {
            VolumeBackups.Builder backups = record.getVolumeBackups().toBuilder();
            if (backups.getNodeId().equals(nodeId) && backups.getRun().getOperationId().equals(result.getOrderId())
                    && hasValidAttempt(state, record)) {
                List<NamedObject> changed = new ArrayList<>();
                if (BackupAttempts.hasSnapshot(result)) {
                    // Expecting the source's marker from now on keeps a recreated, empty volume out of the backups.
                    state.objectNamed(KindCase.VOLUME, record.getName()).ifPresent(volume -> changed
                            .add(VolumeRecords.withMarker(volume, backups.getRun().getSourceNodeId())));
                }
                new BackupAttempts(state, record.getName(), backups, nowMillis).finish(result);
                changed.add(record.toBuilder().setVolumeBackups(backups).build());
                return List.copyOf(changed);
            }
            for (int i = 0; i < backups.getLocationsCount(); i++) {
                BackupLocation.Builder location = backups.getLocationsBuilder(i);
                if (location.getMove().getTargetNodeId().equals(nodeId)
                        && BackupMoves.orderId(location.getMove()).equals(result.getOrderId())) {
                    new BackupMoves(state, record.getName(), backups, nowMillis).finish(location, result);
                    return List.of(record.toBuilder().setVolumeBackups(backups).build());
                }
                BackupVerification verification = location.getVerification();
                if (verification.getNodeId().equals(nodeId) && verification.getOrderId().equals(result.getOrderId())) {
                    new BackupChecks(state, backups, nowMillis).finishVerification(record.getName(), location, result);
                    return List.of(record.toBuilder().setVolumeBackups(backups).build());
                }
                if (location.getNodeId().equals(nodeId) && location.getDeleteOrderId().equals(result.getOrderId())) {
                    if (result.getError().isEmpty()) {
                        backups.removeLocations(i);
                    } else {
                        location.setError(BackupAttempts.shorten(result.getError()));
                    }
                    return List.of(record.toBuilder().setVolumeBackups(backups).build());
                }
            }
        }
        return List.of();
    }
}
