package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.scheduler.CapacityHolds;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.NodeCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.scheduler.TaskRequirements;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Builds advice for a task whose reservations fit on no node.
 *
 * @param suitable the nodes that would accept the task if they were active and large enough
 */
record CapacityAdvice(ClusterState state, Service service, Task task, List<RejectedNode> suitable) {

    /** Returns advice that leaves the reservations as they are; empty if there is none. */
    Optional<Advice> keepReservations(CapacityHolds holds, DataCauses data) {
        if (fitsAfterOldTask()) {
            return Optional.of(Advice.useAutoOrder(state, service, "its reservations"));
        }
        List<Task> movable = holds.movableBlockersOf(task);
        if (!movable.isEmpty()) {
            return Optional.of(moveAway(movable));
        }
        return onlyNode().filter(_ -> task.getOnlyNodeId().isEmpty())
                .flatMap(node -> data.adviseOnData(task, Optional.of(node)));
    }

    /** Recommends a smaller reservation only if a node has at least half of the reserved amount free. */
    Advice reserveLess(ResourceShortage.Resource resource, String flag) {
        Optional<String> command = suitable.stream()
                .flatMap(node -> node.shortages().stream())
                .filter(shortage -> shortage.resource() == resource)
                .max(Comparator.comparingLong(ResourceShortage::available))
                .filter(shortage -> shortage.available() * 2 >= shortage.requested())
                .map(shortage -> "mure service update " + flag + ' ' + shortage.format(shortage.available()) + ' '
                        + service.getName());
        Optional<Node> only = onlyNode();
        if (only.isPresent()) {
            return new Advice(
                    "reserve less, or make room on " + only.get().getName() + ", the only node that it can use",
                    command.orElse("mure node ps " + ShellQuoting.quote(NodeReference.of(state, only.get()))));
        }
        return command.map(line -> new Advice("reserve less, or add a node", line)).orElseGet(
                () -> new Advice("add a node that is large enough, or reserve less", PlacementAdvice.ADD_NODE_COMMAND));
    }

    /** Returns the node to which the task is tied, so that a new node alone would not help. */
    private Optional<Node> onlyNode() {
        if (suitable.size() != 1) {
            return Optional.empty();
        }
        Node node = suitable.getFirst().node();
        boolean isNamed = ExpandedSpec.of(state, task).getPlacement().getConstraintsList().stream()
                .anyMatch(constraint -> constraint.matches("(?i)\\s*node\\.(id|hostname)\\s*==.*"));
        return Optional.of(node).filter(_ -> isNamed || !task.getOnlyNodeId().isEmpty()
                || new DataLocator(state).allowedNodes(task).isOnly(node.getId()));
    }

    /** True if only start-first keeps the task from taking over the old task's capacity. Shares need both tasks. */
    private boolean fitsAfterOldTask() {
        if (state.rollout(service.getId()).filter(rollout -> RolloutStates.remainingShares(rollout).isEmpty())
                .flatMap(rollout -> RolloutStates.progressOf(rollout, task.getSlot()))
                .filter(slot -> slot.getOrder() == UpdateConfig.Order.START_FIRST).isEmpty()) {
            return false;
        }
        for (Task old : state.tasksOfSlot(service.getId(), task.getSlot())) {
            for (RejectedNode rejected : suitable) {
                if (TaskStates.isLive(old) && old.getNodeId().equals(rejected.node().getId())
                        && NodeCapacity.of(state, rejected.node())
                                .findFailure(TaskRequirements.of(state, task), state.demandOf(old)).isEmpty()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Recommends restarting enough services, because their new tasks avoid a node whose capacity is awaited. */
    private Advice moveAway(List<Task> movable) {
        Node node = state.node(movable.getFirst().getNodeId()).orElseThrow();
        Optional<List<Task>> leaving = ClusterCapacity.tasksToMove(state, node, task, movable);
        if (leaving.isEmpty()) {
            return new Advice("make room on " + node.getName() + ": scale down "
                    + String.join(", ", serviceNames(movable)) + ", or add a node for those tasks and restart them",
                    PlacementAdvice.ADD_NODE_COMMAND);
        }
        List<String> names = serviceNames(leaving.get());
        if (names.isEmpty()) {
            return new Advice("wait: tasks are leaving " + node.getName(), "");
        }
        return new Advice("restart " + String.join(", ", names) + ", whose tasks then make room on " + node.getName(),
                names.stream().map(name -> "mure service update --force " + name).collect(Collectors.joining(" && ")));
    }

    private List<String> serviceNames(List<Task> tasks) {
        return tasks.stream().filter(other -> !state.demandOf(other).equals(ResourceDemand.NONE))
                .flatMap(other -> state.service(other.getServiceId()).stream()).map(Service::getName).distinct()
                .sorted().toList();
    }
}
