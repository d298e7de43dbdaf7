package dev.mure.manager.planning.storage.moves;

import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMoveOrBuilder;
import java.util.ArrayList;
import java.util.List;

/** Updates the records of volumes whose data has a new holder. */
final class MovedRecords {

    private MovedRecords() {}

    /** Returns a generation above that of every copy of the move's volumes, counting unmarked data as 1. */
    static long nextGeneration(ClusterState state, VolumeMoveOrBuilder move) {
        return 1 + move.getVolumesList().stream()
                .flatMap(volume -> state.objectNamed(NamedObject.KindCase.VOLUME, volume).stream())
                .flatMap(record -> record.getVolume().getHoldersList().stream()).mapToLong(VolumeHolder::getGeneration)
                .reduce(1, Math::max);
    }

    /** Returns the records that do not reflect the switch yet, with their slots on the target. */
    static List<NamedObject> switched(ClusterState state, VolumeMoveOrBuilder move) {
        List<NamedObject> records = new ArrayList<>();
        for (String volume : move.getVolumesList()) {
            NamedObject record =
                    state.objectNamed(NamedObject.KindCase.VOLUME, volume).orElseGet(() -> VolumeRecords.empty(volume));
            if (VolumeRecords.holder(record, move.getTargetNodeId())
                    .filter(holder -> holder.getGeneration() >= move.getGeneration()).isEmpty()) {
                records.add(switched(state, record, move));
            }
        }
        return records;
    }

    private static NamedObject switched(ClusterState state, NamedObject record, VolumeMoveOrBuilder move) {
        List<VolumeHolder> holders = new ArrayList<>();
        List<SlotKey> slots = new ArrayList<>();
        for (VolumeHolder holder : record.getVolume().getHoldersList()) {
            boolean isSource = holder.getNodeId().equals(move.getSourceNodeId());
            if (isSource) {
                VolumeRecords.users(holder).filter(slot -> !holder.getReleasedSlotsList().contains(slot))
                        .forEach(slots::add);
            }
            if (holder.getNodeId().equals(move.getTargetNodeId())) {
                continue;
            }
            if (!isSource) {
                holders.add(holder);
            } else if (state.node(holder.getNodeId()).isPresent()) {
                holders.add(VolumeHolder.newBuilder().setNodeId(holder.getNodeId())
                        .setGeneration(holder.getGeneration()).setOutdated(true).build());
            }
        }
        holders.add(VolumeHolder.newBuilder().setNodeId(move.getTargetNodeId()).setGeneration(move.getGeneration())
                .addAllSlots(
                        slots.isEmpty() ? List.of(VolumeRecords.FUTURE_USER) : VolumeRecords.sorted(slots.stream()))
                .build());
        return VolumeRecords.with(record, holders);
    }
}
