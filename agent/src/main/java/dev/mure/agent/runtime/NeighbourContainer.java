package dev.mure.agent.runtime;

import dev.mure.v1.SlotKey;
import java.util.List;

/**
 * A container on this host that belongs to another node of the cluster, which either shares the host or used it
 * earlier.
 *
 * @param slot the slot that the container was created for
 * @param volumes the names of the volumes that the container mounts
 */
public record NeighbourContainer(String nodeId, ContainerRef container, SlotKey slot, List<String> volumes) {

    public NeighbourContainer {
        volumes = List.copyOf(volumes);
    }
}
