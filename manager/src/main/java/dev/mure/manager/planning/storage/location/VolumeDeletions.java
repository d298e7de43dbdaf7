package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.VolumeDeletion;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Tracks the volumes that nodes must delete, and the results of these deletions. */
public final class VolumeDeletions {

    private VolumeDeletions() {}

    /** Returns the names of the volumes that the node must delete. */
    public static Set<String> pendingOn(ClusterState state, String nodeId) {
        return state.objects(NamedObject.KindCase.VOLUME)
                .stream()
                .filter(volume -> volume.getVolume().getHoldersList().stream().anyMatch(holder -> holder.getDeleting()
                        && holder.getNodeId().equals(nodeId)))
                .map(NamedObject::getName)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Marks a volume for deletion on the nodes of the matching holders. */
    public static NamedObject markForDeletion(NamedObject volume, Predicate<VolumeHolder> filter) {
        return VolumeRecords.with(volume, volume.getVolume()
                .getHoldersList()
                .stream()
                .map(holder -> !filter.test(holder)
                        ? holder
                        : holder.toBuilder()
                                .clearSlots()
                                .clearStartingSlots()
                                .clearReleasedSlots()
                                .setDeleting(true)
                                .build())
                .toList());
    }

    /**
     * Returns the mutations that record the deletion results that agents reported. Several results may concern the same
     * volume.
     */
    public static List<Mutation> recordResults(ClusterState state, List<NodeObservations> reports) {
        Map<String, NamedObject> updated = new TreeMap<>();
        for (NodeObservations report : reports) {
            for (VolumeDeletion deletion : report.getDeletedVolumesList()) {
                Optional.ofNullable(updated.get(deletion.getName()))
                        .or(() -> state.objectNamed(NamedObject.KindCase.VOLUME, deletion.getName()))
                        .ifPresent(volume -> updated.put(volume.getName(),
                                recordResults(volume, report.getNodeId(), deletion)));
            }
        }
        return updated.values()
                .stream()
                .filter(volume -> !state.object(volume.getId()).equals(Optional.of(volume)))
                .map(volume -> Mutation.newBuilder().setPutObject(volume).build())
                .toList();
    }

    private static NamedObject recordResults(NamedObject volume, String nodeId, VolumeDeletion deletion) {
        List<VolumeHolder> holders = new ArrayList<>();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (!holder.getDeleting() || !holder.getNodeId().equals(nodeId)) {
                holders.add(holder);
            } else if (!deletion.getError().isEmpty()) {
                holders.add(holder.toBuilder().setError(deletion.getError()).build());
            }
        }
        return VolumeRecords.with(volume, holders);
    }
}
