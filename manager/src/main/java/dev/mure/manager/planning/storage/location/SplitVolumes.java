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

/** Finds the volumes that services or replicas name alike, but of which they use copies on different nodes. */
public final class SplitVolumes {

    private SplitVolumes() {}

    /**
     * Returns the services that use each node's copy, by node id, if two of them have no copy in common; otherwise
     * nothing. Global services and those with {@code --volume-elsewhere} do not count.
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
                return Collections.unmodifiableMap(servicesByNode);
            }
        }
        return Map.of();
    }

    /** Returns the services whose replicas use copies on several nodes, although they do not ask for that. */
    public static List<Service> withSplitReplicas(ClusterState state, NamedObject volume) {
        if (volume.getVolume().getHoldersCount() < 2) {
            return List.of();
        }
        Map<String, Integer> copiesByService = new TreeMap<>();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (state.node(holder.getNodeId()).isPresent()) {
                VolumeRecords.currentUsers(state, volume.getName(), holder).stream().map(SlotKey::getServiceId)
                        .distinct().forEach(id -> copiesByService.merge(id, 1, Integer::sum));
            }
        }
        copiesByService.values().removeIf(copies -> copies == 1);
        return copiesByService.keySet().stream().flatMap(id -> state.service(id).stream())
                .filter(service -> service.getReplicated().getReplicas() > 1 && state.currentRevision(service)
                        .filter(revision -> ReplicaVolumes.shared(state, service, revision).contains(volume.getName()))
                        .isPresent())
                .toList();
    }
}
