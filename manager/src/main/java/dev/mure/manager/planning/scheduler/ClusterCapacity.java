package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.SharedSlot;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;

/** Checks whether nodes can accept tasks, considering eligibility, constraints, reservations and host ports. */
public final class ClusterCapacity {

    private ClusterCapacity() {}

    /** Returns the nodes that can run tasks at all, which are those with an agent, sorted by id. */
    public static List<Node> candidates(ClusterState state) {
        return state.nodes().stream().filter(Node::hasDescription).toList();
    }

    /**
     * Returns the reason why no node can run a task of the revision while the old task keeps running; empty if a node
     * can. If the new task is already placed, only its node is checked, and the task's own reservation counts as
     * available.
     *
     * @param old the task that keeps its node, ports and reservations meanwhile
     */
    public static Optional<String> missingBeside(ClusterState state, Service service, Revision revision, Task old) {
        Optional<Task> successor = placedAfter(state, old);
        TaskRequirements wanted = TaskRequirements.of(state, Optional.of(service), revision,
                successor.map(Task::getNodeId).orElse(old.getOnlyNodeId()), old.getNodeId());
        TaskRequirements needs = successor.isPresent() ? wanted.withoutNetworks() : wanted;
        PlacementFailures obstacles = new PlacementFailures();
        for (Node node : candidates(state)) {
            if (!needs.allows(node)) {
                continue;
            }
            NodeCapacity room = besideOthersOfItsSlot(state, node, old);
            successor.ifPresent(task -> room.leaveOut(state.demandOf(task)));
            Optional<PlacementFailure> obstacle = room.obstacle(needs, ResourceDemand.NONE);
            if (obstacle.isEmpty()) {
                return Optional.empty();
            }
            obstacles.add(obstacle.get());
        }
        return Optional.of(obstacles.reasons());
    }

    /**
     * True if a placed task can run on its node alongside the other tasks of its slot. It may have been placed on the
     * assumption that it takes over their resources.
     */
    public static boolean hasRoomBeside(ClusterState state, Task placed) {
        ResourceDemand demand = state.demandOf(placed);
        return demand.equals(ResourceDemand.NONE) || state.node(placed.getNodeId()).map(node -> {
            NodeCapacity room = besideOthersOfItsSlot(state, node, placed);
            room.leaveOut(demand);
            return room.fits(demand);
        }).orElse(true);
    }

    private static NodeCapacity besideOthersOfItsSlot(ClusterState state, Node node, Task task) {
        SharedSlot slot = new SharedSlot(task.getServiceId(), task.getSlot());
        return NodeCapacity.of(state, node, shared -> shared.equals(slot)
                || SlotOverlap.sideBySide(state, shared.serviceId(), shared.slot()));
    }

    private static Optional<Task> placedAfter(ClusterState state, Task old) {
        return state.tasksOfSlot(old.getServiceId(), old.getSlot())
                .stream()
                .dropWhile(task -> !task.getId().equals(old.getId()))
                .skip(1)
                .filter(TaskStates::live)
                .reduce((older, newer) -> newer);
    }
}
