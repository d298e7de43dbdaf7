package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNode;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.v1.Mount;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Brings the slots of a parked service back to the nodes that have their data. Swarm knows nothing of data, and can't be told a node for a slot. But it
 * gives a new slot to the node with fewest tasks of the service, and leaves a task alone whose node still meets the constraints. So nodes are allowed one
 * by one, each with the next replicas, and at last the constraints go again.
 */
public final class PlacementRestorer {

    /** What to do now. */
    public sealed interface Next {}

    /** The service gets that spec. */
    public record Update(String spec) implements Next {}

    /** Nothing, until that is over. */
    public record Wait(String reason) implements Next {}

    private PlacementRestorer() {}

    /** For a service that is returning, and of which Mure runs nothing any more. */
    public static Next next(SwarmInventory swarm, SwarmService service, List<SwarmTask> tasks) {
        boolean global = service.spec().hasGlobal();
        List<SwarmTask> wanted = tasks.stream().filter(SwarmTask::isWanted).toList();
        int replicas = global
                ? Math.max(wanted.size(), Math.min(1, service.nodeIds().size()))
                : service.spec().getReplicated().getReplicas();
        if (service.isStopped() && replicas > 0) {
            return swarm.isBoundToNodes(service) && tasks.stream().anyMatch(SwarmTask::isAlive)
                    ? new Wait(service.name() + ": its earlier tasks in the swarm have not ended")
                    : widen(swarm, service, replicas);
        }
        boolean placed = wanted.stream().filter(SwarmTask::isAlive).count() >= service.presentReplicas();
        if (!global && placed && service.presentReplicas() < replicas) {
            return widen(swarm, service, replicas);
        }
        long running = wanted.stream().filter(SwarmTask::runs).count();
        return running >= replicas
                ? new Update(service.restored())
                : new Wait(service.name() + ": " + running + " of " + replicas + " tasks run in the swarm"
                        + tasks.stream().map(SwarmTask::error).filter(error -> !error.isEmpty()).findFirst()
                                .map(": "::concat).orElse(""));
    }

    private static Update widen(SwarmInventory swarm, SwarmService service, int replicas) {
        List<String> nodes = service.nodeIds();
        int next = service.presentReplicas() + 1;
        if (service.spec().hasGlobal() || !swarm.isBoundToNodes(service) || next > nodes.size()) {
            return new Update(service.resumed());
        }
        Set<String> allowed = Set.copyOf(nodes.subList(0, next));
        while (next < Math.min(replicas, nodes.size()) && allowed.contains(nodes.get(next))) {
            next++;
        }
        // All constraints have to hold, so several nodes can only be named by the others.
        return new Update(service.steered(next, allowed.size() == 1
                ? List.of("node.id==" + nodes.getFirst())
                : swarm.nodes().stream().map(SwarmNode::id).filter(node -> !allowed.contains(node))
                        .map("node.id!="::concat).toList()));
    }

    /** Every node gets a task again. Where each slot has a volume of its own that is not enough: it has to be the same slot. */
    static Optional<String> doubt(SwarmService service, List<String> nodes) {
        List<String> later = nodes.stream().dropWhile(node -> node.equals(nodes.getFirst())).toList();
        boolean certain = later.isEmpty() || Set.copyOf(nodes).size() == later.size() + 1;
        return service.spec().getTask().getContainer().getMountsList().stream()
                .map(Mount::getSource)
                .filter(source -> !certain && source.contains(".Task.Slot"))
                .findFirst()
                .map(source -> service.name()
                        + ": several slots share a node, so on the way back Swarm may start one where its " + source
                        + " is empty");
    }
}
