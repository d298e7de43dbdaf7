package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmService;
import dev.mure.v1.Mount;
import java.util.List;

/**
 * A service that moves between the swarm and Mure, in either direction.
 *
 * @param nodeIds the swarm ids of the nodes that hold its slots, in slot order
 * @param nodeNames the human-readable names of those nodes
 * @param finished true if the service has run to completion. It is then left untouched in the swarm, where any change
 *     would run it again
 */
public record ServiceMove(SwarmService service, List<String> nodeIds, String nodeNames, boolean finished) {

    /** Returns the services of the given moves. */
    public static List<SwarmService> services(List<ServiceMove> moves) {
        return moves.stream().map(ServiceMove::service).toList();
    }

    /** Returns the names of the service's named volumes. */
    public List<String> volumes() {
        return service.spec().getTask().getContainer().getMountsList().stream()
                .filter(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty())
                .map(Mount::getSource).distinct().toList();
    }
}
