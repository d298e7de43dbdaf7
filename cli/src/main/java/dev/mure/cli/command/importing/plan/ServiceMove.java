package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmService;
import dev.mure.v1.Mount;
import java.util.List;

/**
 * A service that goes from one side to the other.
 *
 * @param nodeIds the swarm's ids of the nodes that have its slots, in their order
 * @param nodes their names, for people
 * @param finished it has done its work. It is left alone in the swarm, where any change would run it again
 */
public record ServiceMove(SwarmService service, List<String> nodeIds, String nodes, boolean finished) {

    /** Those of some moves. */
    public static List<SwarmService> services(List<ServiceMove> moves) {
        return moves.stream().map(ServiceMove::service).toList();
    }

    /** The names of the volumes that it keeps. */
    public List<String> volumes() {
        return service.spec().getTask().getContainer().getMountsList().stream()
                .filter(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty())
                .map(Mount::getSource).distinct().toList();
    }
}
