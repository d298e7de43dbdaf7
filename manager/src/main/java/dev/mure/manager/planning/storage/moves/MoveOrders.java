package dev.mure.manager.planning.storage.moves;

import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AdoptOrder;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.ExtractOrder;
import dev.mure.v1.Label;
import dev.mure.v1.MarkOrder;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PullOrder;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMoveOrBuilder;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeOrders;
import dev.mure.v1.VolumeRestore;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Derives the orders of moves and restores, and those that mark the copies that they leave behind. */
public final class MoveOrders {

    private static final DateTimeFormatter SET_ASIDE_TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private MoveOrders() {}

    public static void addTo(VolumeOrders.Builder orders, ClusterState state, String nodeId) {
        Set<String> arriving = new HashSet<>();
        for (NamedObject object : VolumeMoves.active(state)) {
            VolumeMove move = object.getVolumeMove();
            for (String volume : VolumeMoves.remainingVolumes(state, object)) {
                if (VolumeMoves.executingNodeId(move, volume).equals(nodeId)) {
                    stepOrder(state, object, volume).ifPresent(orders::addOrders);
                }
                if (move.getPhase() != VolumeMove.Phase.SWITCHED && move.getPhase() != VolumeMove.Phase.EXTRACTING
                        && VolumeMoves.servingNodeId(move, volume).filter(nodeId::equals).isPresent()) {
                    orders.addOrders(serveOrder(state, object, volume));
                }
                // A mark must not race with the order that makes the node's data current.
                if (move.getTargetNodeId().equals(nodeId)) {
                    arriving.add(volume);
                }
            }
        }
        for (NamedObject volume : VolumeRecords.onNode(state, nodeId)) {
            VolumeHolder holder = VolumeRecords.holder(volume, nodeId).orElseThrow();
            if (holder.getOutdated() && !holder.getDeleting() && !arriving.contains(volume.getName())) {
                orders.addOrders(VolumeOrder.newBuilder()
                        .setId("outdated/" + volume.getMeta().getVersion() + '/' + volume.getName())
                        .setVolume(volume.getName())
                        .setMark(MarkOrder.newBuilder().setOutdated(true)));
            }
        }
    }

    /** Returns the id of the order for the current step. It stays the same through the phases that have no step. */
    static String stepOrderId(NamedObject move, String volume) {
        return move.getName() + '/' + move.getVolumeMove().getStep() + '/' + volume;
    }

    /** Returns the name of the volume that receives the data that the move replaces on its target. */
    static String setAsideName(VolumeMoveOrBuilder move, String volume) {
        return volume + "-before-" + SET_ASIDE_TIME.format(ProtoTime.toInstant(move.getStartedAt()));
    }

    private static Optional<VolumeOrder> stepOrder(ClusterState state, NamedObject object, String volume) {
        VolumeMove move = object.getVolumeMove();
        VolumeOrder.Builder order = VolumeOrder.newBuilder().setId(stepOrderId(object, volume))
                .setOperationId(object.getName()).setVolume(volume);
        List<Label> labels = record(state, volume).getLabelsList();
        Optional<String> server = VolumeMoves.servingNodeId(move, volume);
        if (move.getUseOutdated()) {
            if (move.getPhase() != VolumeMove.Phase.FINISHING) {
                return Optional.empty();
            }
            order.setMark(MarkOrder.newBuilder().setGeneration(move.getGeneration())
                    .setExpectedGeneration(generation(state, volume, move.getTargetNodeId())));
        } else if (move.getPhase() == VolumeMove.Phase.SWITCHED) {
            order.setAdopt(AdoptOrder.newBuilder().setGeneration(move.getGeneration())
                    .setSetAsideAs(setAsideName(move, volume)).addAllLabels(labels));
        } else if (move.getPhase() == VolumeMove.Phase.EXTRACTING || server.isEmpty()) {
            VolumeRestore restore = VolumeMoves.restore(move, volume);
            order.setExtract(ExtractOrder.newBuilder().setVolume(restore.getVolume())
                    .setRepository(repository(state, restore)).setSnapshotId(restore.getSnapshotId())
                    .addAllLabels(labels));
        } else {
            order.setPull(PullOrder.newBuilder().setSource(VolumeMoves.source(state, server.get()))
                    .setLast(move.hasRestore() || move.getPhase() == VolumeMove.Phase.FINISHING).addAllLabels(labels));
        }
        return Optional.of(order.build());
    }

    private static BackupRepository repository(ClusterState state, VolumeRestore restore) {
        return BackupLocations.repository(state,
                BackupRecords.findOrCreate(state, restore.getVolume()).getVolumeBackups(), BackupLocations.key(restore))
                .build();
    }

    private static VolumeOrder serveOrder(ClusterState state, NamedObject object, String volume) {
        VolumeMove move = object.getVolumeMove();
        return VolumeOrder.newBuilder().setId(object.getName() + "/serve/" + volume).setOperationId(object.getName())
                .setVolume(volume)
                .setServe(ServeOrder.newBuilder().setReaderNodeId(move.getTargetNodeId()).setMirror(move.hasRestore())
                        .setGeneration(move.hasRestore() ? 0 : generation(state, volume, move.getSourceNodeId())))
                .build();
    }

    private static long generation(ClusterState state, String volume, String nodeId) {
        return VolumeRecords.holder(state, volume, nodeId).map(VolumeHolder::getGeneration).orElse(0L);
    }

    private static NamedObject record(ClusterState state, String volume) {
        return state.objectNamed(NamedObject.KindCase.VOLUME, volume).orElseGet(NamedObject::getDefaultInstance);
    }
}
