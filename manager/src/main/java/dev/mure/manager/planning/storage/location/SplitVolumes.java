package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Finds the volumes that services name alike but do not share, because they use copies on different nodes. */
public final class SplitVolumes {

    private SplitVolumes() {}

    /**
     * Returns the services that use each node's copy, by node id, if two of them have no copy in common; otherwise
     * nothing. The copies of further replicas, global services and {@code --volume-elsewhere} are intended.
     */
    public static Map<String, List<Service>> of(ClusterState state, NamedObject volume) {
        if (volume.getVolume().getHoldersCount() < 2 || volume.getVolume().getOptionsCount() > 0) {
            return Map.of();
        }
        Map<String, List<Service>> servicesByNode = new TreeMap<>();
        Map<String, Set<String>> nodesByService = new HashMap<>();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            for (SlotKey slot : VolumeRecords.currentUsers(state, volume.getName(), holder)) {
                Service service = state.service(slot.getServiceId()).orElseThrow();
                boolean counts = state.node(holder.getNodeId()).isPresent() && state.currentRevision(service)
                        .filter(revision -> new VolumeClient(service, revision).followsItsData()).isPresent();
                if (counts && nodesByService.computeIfAbsent(service.getId(), _ -> new HashSet<>())
                        .add(holder.getNodeId())) {
                    servicesByNode.computeIfAbsent(holder.getNodeId(), _ -> new ArrayList<>()).add(service);
                }
            }
        }
        Set<Set<String>> locations = new HashSet<>(nodesByService.values());
        for (Set<String> nodes : locations) {
            if (locations.stream().anyMatch(others -> Collections.disjoint(nodes, others))) {
                return servicesByNode;
            }
        }
        return Map.of();
    }
}
