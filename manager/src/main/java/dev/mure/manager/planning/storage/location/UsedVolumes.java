package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import java.util.HashSet;
import java.util.Set;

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
                    .anyMatch(slot -> isExpected(state, slot))) {
                names.add(volume.getName());
            }
        }
        return names;
    }

    private static boolean isExpected(ClusterState state, SlotKey slot) {
        return slot.getServiceId().isEmpty()
                || state.service(slot.getServiceId()).filter(service -> !service.getRemoved()).isPresent();
    }
}
