package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.SharedSlot;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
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
    public static Optional<String> startFirstBlocker(ClusterState state, Service service, Revision revision, Task old) {
        Optional<Task> successor = placedSuccessor(state, old);
        TaskRequirements fullRequirements = TaskRequirements.of(state, Optional.of(service), revision,
                successor.map(Task::getNodeId).orElse(old.getOnlyNodeId()), old.getNodeId());
        TaskRequirements requirements = successor.isPresent() ? fullRequirements.withoutNetworks() : fullRequirements;
        PlacementFailures failures = new PlacementFailures();
        for (Node node : candidates(state)) {
            if (!requirements.allows(node)) {
                continue;
            }
            NodeCapacity capacity = capacityWithOverlap(state, node, old);
            successor.ifPresent(task -> capacity.exclude(state.demandOf(task)));
            Optional<PlacementFailure> failure = capacity.findFailure(requirements, ResourceDemand.NONE);
            if (failure.isEmpty()) {
                return Optional.empty();
            }
            failures.add(failure.get());
        }
        return Optional.of(failures.reasons());
    }

    /**
     * True if a placed task can run on its node alongside the other tasks of its slot. It may have been placed on the
     * assumption that it takes over their resources.
     */
    public static boolean fitsAlongside(ClusterState state, Task placed) {
        ResourceDemand demand = state.demandOf(placed);
        return demand.equals(ResourceDemand.NONE) || state.node(placed.getNodeId()).map(node -> {
            NodeCapacity capacity = capacityWithOverlap(state, node, placed);
            capacity.exclude(demand);
            return capacity.fits(demand, ResourceDemand.NONE);
        }).orElse(true);
    }

    /**
    * Returns the reason why the node cannot accept successors for all of the tasks, such as
    * {@code db.1 cannot run on n3: scheduling constraints not satisfied on it: not met: node.hostname==n2}.
    */
    public static Optional<String> successorsBlocker(ClusterState state, Node node, List<Task> tasks) {
        NodeCapacity capacity = NodeCapacity.of(state, node);
        for (Task task : tasks) {
            TaskRequirements requirements = TaskRequirements.of(state, task);
            Optional<PlacementFailure> failure = capacity.findFailure(requirements, ResourceDemand.NONE);
            if (failure.isPresent()) {
                RejectedNode rejected = new UnschedulableReasons(state).describe(capacity, failure.get(), requirements,
                        ResourceDemand.NONE);
                return Optional.of(MoveUsers.slotName(state, task) + " cannot run on " + node.getName() + ": "
                        + failure.get().describeOnNamedNode()
                        + UnschedulableReasons.summary(List.of(rejected)));
            }
            List<NetworkAddress> _ = capacity.reserve(requirements, ResourceDemand.NONE);
        }
        return Optional.empty();
    }

    /**
     * Picks enough of a node's movable tasks to make room for a pending one, the largest first, not counting those that
     * are stopping anyway. Returns an empty optional if the other nodes cannot accept that many.
     */
    public static Optional<List<Task>> tasksToMove(ClusterState state, Node node, Task pending, List<Task> movable) {
        List<NodeCapacity> others = candidates(state).stream().filter(other -> !other.getId().equals(node.getId()))
                .map(other -> NodeCapacity.of(state, other)).toList();
        TaskRequirements required = TaskRequirements.of(state, pending);
        ResourceDemand takenOver =
                SlotOverlap.takenOverBy(state, pending).getOrDefault(node.getId(), ResourceDemand.NONE);
        NodeCapacity capacity =
                NodeCapacity.of(state, node)
                        .without(movable.stream().filter(task -> !TaskStates.isLive(task)).toList());
        List<Task> largestFirst = movable.stream().filter(TaskStates::isLive)
                .sorted(Comparator.comparing(state::demandOf, Comparator.comparingLong(ResourceDemand::memoryBytes)
                        .thenComparingLong(ResourceDemand::nanoCpus).reversed()))
                .toList();

        List<Task> leaving = new ArrayList<>();
        for (Task task : largestFirst) {
            NodeCapacity freed = capacity.copy();
            freed.exclude(state.demandOf(task));
            if (freed.shortages(required, takenOver).equals(capacity.shortages(required, takenOver))) {
                continue; // It reserves nothing that is still short.
            }
            TaskRequirements moved = TaskRequirements.of(state, task);
            Optional<NodeCapacity> target =
                    others.stream().filter(other -> other.findFailure(moved, ResourceDemand.NONE).isEmpty())
                            .findFirst();
            if (target.isPresent()) {
                List<NetworkAddress> _ = target.get().reserve(moved, ResourceDemand.NONE);
                leaving.add(task);
                capacity = freed;
            }
        }
        return capacity.shortages(required, takenOver).isEmpty() ? Optional.of(leaving) : Optional.empty();
    }

    private static NodeCapacity capacityWithOverlap(ClusterState state, Node node, Task task) {
        SharedSlot slot = NodeCapacity.slotOf(task);
        return NodeCapacity.of(state, node, shared -> shared.equals(slot)
                || SlotOverlap.mayOverlap(state, shared.serviceId(), shared.slot()));
    }

    private static Optional<Task> placedSuccessor(ClusterState state, Task old) {
        return state.tasksOfSlot(old.getServiceId(), old.getSlot())
                .stream()
                .dropWhile(task -> !task.getId().equals(old.getId()))
                .skip(1)
                .filter(TaskStates::isLive)
                .reduce((older, newer) -> newer);
    }
}
