package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.DataNodes;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.SharedSlot;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Counts the reservation of a pending task on the only node that it can use.
 *
 * <ul>
 * <li>A task that fits <em>holds</em> its capacity against all others, until it is placed.
 * <li>A task that would fit without the node's movable tasks <em>awaits</em> its capacity. That keeps out the slots that
 * are new to the node. The others leave when their tasks are replaced, if another node fits them.
 * <li>Any other task counts nowhere. Neither does a replica that waits for another slot's exclusive mount.
 * </ul>
 *
 * <p>A slot that has not run on the node keeps nobody out. It goes first if it can start now, and otherwise the others
 * merely prefer other nodes.
 *
 * <p>An instance serves one round of the scheduler.
 */
public final class CapacityHolds {

    private record RevisionId(String serviceId, long number) {}

    /** The facts that all tasks of a revision share, cached because thousands may be pending. */
    private record Eligibility(TaskRequirements requirements, boolean hasMounts, Optional<String> soleNodeId) {}

    private final ClusterState state;
    private final DataLocator data;
    private final BindLocator binds;
    private final Map<String, NodeCapacity> nodes = new HashMap<>();
    private final Map<RevisionId, Eligibility> eligibilities = new HashMap<>();
    private final Map<String, NodeCapacity> onlyNodeByTask = new HashMap<>();
    private final Map<String, List<Task>> movableByAwaitingTask = new HashMap<>();

    /** Records the holds in the given capacities. */
    CapacityHolds(ClusterState state, DataLocator data, BindLocator binds, List<NodeCapacity> capacities) {
        this.state = state;
        this.data = data;
        this.binds = binds;
        capacities.forEach(node -> nodes.put(node.node().getId(), node));

        Map<NodeCapacity, List<Task>> queues = new HashMap<>();
        ExclusiveReplicas replicas = new ExclusiveReplicas(state);
        for (Task task : state.unassignedTasks()) {
            if (state.demandOf(task).equals(ResourceDemand.NONE)) {
                continue;
            }
            NodeCapacity node = onlyNodeId(task).map(nodes::get).orElse(null);
            if (node != null && lacksOnlyCapacity(task, node) && replicas.waitOf(task).isEmpty()) {
                onlyNodeByTask.put(task.getId(), node);
                queues.computeIfAbsent(node, _ -> new ArrayList<>()).add(task);
            }
        }
        queues.forEach(this::count);
    }

    public static CapacityHolds of(ClusterState state) {
        return new CapacityHolds(state, new DataLocator(state), new BindLocator(state),
                ClusterCapacity.candidates(state).stream().map(node -> NodeCapacity.of(state, node)).toList());
    }

    /** Returns a pending task whose reservation counts against the given task on the node. */
    public Optional<Task> findHolder(String nodeId, Task task) {
        return Optional.ofNullable(nodes.get(nodeId)).flatMap(node -> node.findHolder(homeNodeId(task)));
    }

    /** Returns the resources that are already counted for the task, by node: its hold, and those of its slot. */
    Map<String, ResourceDemand> takenOverBy(Task task) {
        Map<String, ResourceDemand> takenOver = SlotOverlap.takenOverBy(state, task);
        NodeCapacity node = onlyNodeByTask.get(task.getId());
        if (node == null || !node.holds(task)) {
            return takenOver;
        }
        Map<String, ResourceDemand> withHold = new HashMap<>(takenOver);
        withHold.merge(node.node().getId(), state.demandOf(task), ResourceDemand::max);
        return withHold;
    }

    /** Returns the task's value for {@link TaskRequirements#homeNodeId}; empty where it makes no difference. */
    String homeNodeId(Task task) {
        if (movableByAwaitingTask.isEmpty()) {
            return "";
        }
        return Optional.ofNullable(onlyNodeByTask.get(task.getId()))
                .or(() -> TaskFailures.predecessorOf(state, task).map(old -> nodes.get(old.getNodeId())))
                .filter(NodeCapacity::withholds).map(node -> node.node().getId()).orElse("");
    }

    /** Returns the movable tasks on the node whose capacity the task awaits; empty if it awaits none. */
    public List<Task> movableBlockersOf(Task task) {
        return movableByAwaitingTask.getOrDefault(task.getId(), List.of());
    }

    private Optional<String> onlyNodeId(Task task) {
        Eligibility eligibility = eligibilityOf(task);
        Optional<String> pinned = Optional.of(ImportPhases.pinnedNodeId(state, task)).filter(id -> !id.isEmpty())
                .or(eligibility::soleNodeId);
        if (!eligibility.hasMounts()) {
            return pinned;
        }
        DataNodes allowed = data.allowedNodes(task);
        return pinned.or(() -> allowed.required().filter(ids -> ids.size() == 1).map(ids -> ids.first()))
                .or(() -> binds.ownNode(task))
                .filter(id -> allowed.allows(id)
                        || (allowed.isOnly(id) && allowed.excluded().get(id) == PlacementFailure.VOLUME_MOVING));
    }

    private boolean lacksOnlyCapacity(Task task, NodeCapacity node) {
        TaskRequirements requirements = eligibilityOf(task).requirements();
        return node.isSuitable(requirements)
                && node.hasAddresses(requirements.networks(), TaskRequirements.predecessorNodeOf(state, task));
    }

    private Eligibility eligibilityOf(Task task) {
        return eligibilities.computeIfAbsent(new RevisionId(task.getServiceId(), task.getRevision()), _ -> {
            TaskRequirements requirements = TaskRequirements.of(state, task);
            List<String> eligible = nodes.values().stream()
                    .filter(node -> !node.node().getLeaving() && node.findPermanentFailure(requirements).isEmpty())
                    .limit(2).map(node -> node.node().getId()).toList();
            return new Eligibility(requirements, hasMounts(state, task),
                    eligible.size() == 1 ? Optional.of(eligible.getFirst()) : Optional.empty());
        });
    }

    static boolean hasMounts(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> revision.getTask().getContainer().getMountsCount() > 0).isPresent();
    }

    private void count(NodeCapacity node, List<Task> queue) {
        Set<String> returning = new HashSet<>();
        queue.stream().filter(task -> isReturning(task, node)).forEach(task -> returning.add(task.getId()));
        queue.sort(Comparator.comparing((Task task) -> !returning.contains(task.getId()))
                .thenComparing(Scheduler.QUEUE_ORDER));

        List<Task> tooLarge = new ArrayList<>();
        for (Task task : queue) {
            ResourceDemand takenOver = takenOverOn(node, task);
            boolean mayHold = !task.hasRestart() || hasRunOn(task, node);
            if (mayHold && !node.tryHold(task, takenOver)
                    && node.findConflict(state.demandOf(task), takenOver).isEmpty()) {
                tooLarge.add(task);
            }
        }
        List<Task> movable = tooLarge.isEmpty() ? List.of() : movableTasks(node, queue);
        if (movable.isEmpty()) {
            return;
        }
        NodeCapacity vacated = node.without(movable);
        for (Task task : tooLarge) {
            ResourceDemand takenOver = takenOverOn(node, task);
            if (vacated.tryHold(task, takenOver)) {
                node.await(task, takenOver, hasRunOn(task, node));
                movableByAwaitingTask.put(task.getId(), movable);
            }
        }
    }

    /** True if the node has the slot's data, or a task of the slot has run there, as far as the history tells. */
    private boolean hasRunOn(Task task, NodeCapacity node) {
        String nodeId = node.node().getId();
        List<Task> slot = state.tasksOfSlot(task.getServiceId(), task.getSlot());
        boolean isPruned = !slot.getFirst().getPredecessorId().isEmpty();
        return slot.stream()
                .anyMatch(old -> old.getNodeId().equals(nodeId) && old.getStatus().getRunningClockMillis() > 0)
                || (isPruned && state.revisionsOf(task.getServiceId()).stream().anyMatch(Revision::getStable))
                || (eligibilityOf(task).hasMounts()
                        && (data.allowedNodes(task).isOnly(nodeId) || binds.ownNode(task).equals(Optional.of(nodeId))));
    }

    /** True if the slot ran on the node and has no live task. A short task history prunes the predecessor at once. */
    private boolean isReturning(Task task, NodeCapacity node) {
        List<Task> slot = state.tasksOfSlot(task.getServiceId(), task.getSlot());
        return slot.stream().noneMatch(TaskStates::isLive)
                && (slot.stream().anyMatch(other -> other.getNodeId().equals(node.node().getId()))
                        || (slot.size() == 1 && !task.getPredecessorId().isEmpty()));
    }

    private ResourceDemand takenOverOn(NodeCapacity node, Task task) {
        return SlotOverlap.takenOverBy(state, task).getOrDefault(node.node().getId(), ResourceDemand.NONE);
    }

    /** Returns the node's tasks of those slots that could run elsewhere. */
    private List<Task> movableTasks(NodeCapacity node, List<Task> queue) {
        List<Task> tasks = state.tasksOnNode(node.node().getId()).stream().filter(TaskStates::occupiesNode).toList();
        Set<SharedSlot> tied = new HashSet<>();
        queue.forEach(task -> tied.add(NodeCapacity.slotOf(task)));
        for (Task task : tasks) {
            if (!Eviction.isMovable(state, task) || !LocalVolumes.of(state, task).isEmpty()
                    || eligibilityOf(task).soleNodeId().isPresent()) {
                tied.add(NodeCapacity.slotOf(task));
            }
        }
        return tasks.stream().filter(task -> !tied.contains(NodeCapacity.slotOf(task))).toList();
    }
}
