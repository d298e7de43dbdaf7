package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ExpectedVolume;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Determines which of a node's volumes services rely on, although no container may mount them at the moment. */
public final class UsedVolumes {

    private UsedVolumes() {}

    /**
     * Returns the names that a prune must spare: those that a service mounts or can roll back to, that its slots have
     * used on the node, and that were found or restored there for a service to come.
     */
    public static Set<String> on(ClusterState state, String nodeId) {
        Set<String> names = new HashSet<>();
        for (Service service : state.services()) {
            if (!service.getRemoved()) {
                Task first = Task.newBuilder().setServiceId(service.getId()).setSlot(1).setNodeId(nodeId).build();
                state.revisionsOf(service.getId()).forEach(revision -> LocalVolumes.namedMounts(revision.getTask())
                        .forEach(mount -> names.add(ExpandedSpec.expand(state,
                                first.toBuilder().setRevision(revision.getNumber()).build(), mount.getSource()))));
            }
        }
        for (NamedObject volume : VolumeRecords.onNode(state, nodeId)) {
            if (VolumeRecords.holder(volume, nodeId).stream().flatMap(VolumeRecords::users)
                    .anyMatch(slot -> isOrWillBeUser(state, slot))) {
                names.add(volume.getName());
            }
        }
        return names;
    }

    /**
     * Returns the task's volumes that an existing service has used exclusively on its node, and that were not released.
     * They bind every task, because the container of a job or a reader would create a deleted volume again too.
     */
    public static List<ExpectedVolume> expectedBy(ClusterState state, Task task) {
        List<ExpectedVolume> expected = new ArrayList<>();
        for (String name : LocalVolumes.of(state, task)) {
            // With options, the data is outside the volume. A restore prepares its tasks before the data is there.
            state.objectNamed(NamedObject.KindCase.VOLUME, name)
                    .filter(volume -> volume.getVolume().getOptionsCount() == 0
                            && VolumeRecords.holder(volume, task.getNodeId())
                                    .filter(holder -> hasExclusiveUser(state, name, holder)).isPresent()
                            && VolumeMoves.active(state, name).map(NamedObject::getVolumeMove)
                                    .filter(VolumeMoves::isFenced).isEmpty())
                    .ifPresent(volume -> expected.add(ExpectedVolume.newBuilder().setName(name)
                            .setRecordedAt(volume.getMeta().getUpdatedAt()).build()));
        }
        return expected;
    }

    private static boolean hasExclusiveUser(ClusterState state, String volume, VolumeHolder holder) {
        return holder.getSlotsList().stream().filter(slot -> !holder.getReleasedSlotsList().contains(slot))
                .collect(Collectors.toMap(SlotKey::getServiceId, slot -> slot, (first, _) -> first)).values().stream()
                .anyMatch(slot -> isExclusiveTo(state, slot, volume));
    }

    private static boolean isExclusiveTo(ClusterState state, SlotKey slot, String volume) {
        Service service = state.service(slot.getServiceId()).filter(found -> !found.getRemoved()).orElse(null);
        if (service == null || state.currentRevision(service)
                .filter(revision -> revision.getTask().getPlacement().getVolumesElsewhere()).isPresent()) {
            return false;
        }
        Task task = Task.newBuilder().setServiceId(service.getId()).setSlot(slot.getSlot()).build();
        return MountClasses.exclusive(state, service).stream()
                .anyMatch(mount -> ExpandedSpec.expand(state, task, mount.getSource()).equals(volume));
    }

    private static boolean isOrWillBeUser(ClusterState state, SlotKey slot) {
        return slot.getServiceId().isEmpty()
                || state.service(slot.getServiceId()).filter(service -> !service.getRemoved()).isPresent();
    }
}
