package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records the data that Docker Swarm tasks wrote as belonging to the slots that take over from them, overriding earlier
 * records of those volumes.
 */
public final class ImportedData {

    private ImportedData() {}

    /**
     * Returns the volume records for a newly imported service. A global service needs none, because its slots are
     * pinned to their nodes anyway.
     */
    public static Collection<NamedObject> of(ClusterState state, Service service) {
        Map<String, NamedObject> volumes = new TreeMap<>();
        List<String> nodes = service.hasGlobal() ? List.of() : service.getArrival().getNodeIdsList();
        for (int slot = 1; slot <= nodes.size(); slot++) {
            Task task = Task.newBuilder()
                    .setServiceId(service.getId())
                    .setRevision(service.getRevision())
                    .setSlot(slot)
                    .setNodeId(nodes.get(slot - 1))
                    .build();
            LocalVolumes.of(state, task).forEach(name -> VolumePlanner.recordUse(state, name, task, volumes));
        }
        return volumes.values();
    }
}
