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

/** What nodes have left for tasks: eligibility, constraints, reservations, ports of the host. */
public final class ClusterCapacity {

    private ClusterCapacity() {}

    /** The nodes that come into question for tasks at all, by id: those with an agent. */
    public static List<Node> candidates(ClusterState state) {
        return state.nodes().stream().filter(Node::hasDescription).toList();
    }

    /**
     * Why a task of that revision can't run beside an old one that goes on running, anywhere in the cluster; empty if it can. If the
     * new task is placed already, only its node counts, and its room is its own.
     *
     * @param old the task that keeps its place, ports and reservations meanwhile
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

    /** Whether a task that is placed can run where it is beside the others of its slot. It may have been meant to take over from them. */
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
