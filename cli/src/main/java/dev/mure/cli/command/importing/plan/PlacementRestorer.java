package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNode;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.v1.Mount;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Returns the slots of a parked service to the nodes that hold their data.
 *
 * <p>Swarm does not track data and cannot pin a slot to a node. However, it places a new slot on the node with the
 * fewest tasks of the service, and does not move a task whose node still meets the constraints. Nodes are therefore
 * allowed one at a time, each together with the next replicas, and the extra constraints are removed at the end.
 */
public final class PlacementRestorer {

    /** The next action to take on the service. */
    public sealed interface Action {}

    /** Updates the service to this spec. */
    public record Update(String spec) implements Action {}

    /** Waits until the given reason no longer applies. */
    public record Wait(String reason) implements Action {}

    private PlacementRestorer() {}

    /** Returns the next action for a service that is being rolled back and no longer has tasks in Mure. */
    public static Action nextAction(SwarmInventory swarm, SwarmService service, List<SwarmTask> tasks) {
        boolean global = service.spec().hasGlobal();
        List<SwarmTask> desired = tasks.stream().filter(SwarmTask::shouldRun).toList();
        int replicas = global
                ? Math.max(desired.size(), Math.min(1, service.nodeIds().size()))
                : service.spec().getReplicated().getReplicas();
        if (service.isStopped() && replicas > 0) {
            return swarm.isBoundToNodes(service) && tasks.stream().anyMatch(SwarmTask::isAlive)
                    ? new Wait(service.name() + ": its earlier tasks in the swarm have not stopped")
                    : allowNextNode(swarm, service, replicas);
        }
        boolean placed = desired.stream().filter(SwarmTask::isAlive).count() >= service.currentReplicas();
        if (!global && placed && service.currentReplicas() < replicas) {
            return allowNextNode(swarm, service, replicas);
        }
        long running = desired.stream().filter(SwarmTask::isRunning).count();
        return running >= replicas
                ? new Update(service.restoredSpec())
                : new Wait(service.name() + ": " + running + " of " + replicas + " tasks run in the swarm"
                        + tasks.stream().map(SwarmTask::error).filter(error -> !error.isEmpty()).findFirst()
                                .map(": "::concat).orElse(""));
    }

    private static Update allowNextNode(SwarmInventory swarm, SwarmService service, int replicas) {
        List<String> nodes = service.nodeIds();
        int nextReplicas = service.currentReplicas() + 1;
        if (service.spec().hasGlobal() || !swarm.isBoundToNodes(service) || nextReplicas > nodes.size()) {
            return new Update(service.resumedSpec());
        }
        Set<String> allowed = Set.copyOf(nodes.subList(0, nextReplicas));
        while (nextReplicas < Math.min(replicas, nodes.size()) && allowed.contains(nodes.get(nextReplicas))) {
            nextReplicas++;
        }
        // Constraints are ANDed, so allowing several nodes requires excluding all the others.
        return new Update(service.constrainedSpec(nextReplicas, allowed.size() == 1
                ? List.of("node.id==" + nodes.getFirst())
                : swarm.nodes().stream().map(SwarmNode::id).filter(node -> !allowed.contains(node))
                        .map("node.id!="::concat).toList()));
    }

    /**
     * Returns a warning if a slot may be restored to the wrong node. Every node gets a task again, but with per-slot
     * volumes it must also be the same slot.
     */
    static Optional<String> slotPlacementRisk(SwarmService service, List<String> nodes) {
        List<String> remainingNodes = nodes.stream().dropWhile(node -> node.equals(nodes.getFirst())).toList();
        boolean deterministic = remainingNodes.isEmpty() || Set.copyOf(nodes).size() == remainingNodes.size() + 1;
        return service.spec().getTask().getContainer().getMountsList().stream()
                .map(Mount::getSource)
                .filter(source -> !deterministic && source.contains(".Task.Slot"))
                .findFirst()
                .map(source -> service.name()
                        + ": several slots share a node, so after a rollback Swarm may start one where its " + source
                        + " is empty");
    }
}
