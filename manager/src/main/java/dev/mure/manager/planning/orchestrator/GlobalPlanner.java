package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maintains one slot of a global service on each eligible node. A slot is pinned to its node. This planner only creates
 * and removes slots; the rollout and restart planners decide which task runs in them, so a node event never bypasses
 * the limits of an update.
 *
 * <p>The slot of a node that is down is kept, because it cannot be replaced elsewhere. So is the slot of a job that has
 * started, and for a while that of a drained node; see {@link #waitsForOthers}.
 */
public final class GlobalPlanner implements Planner {

    private final IdSource ids;
    private final int batchSize;

    GlobalPlanner(IdSource ids, int batchSize) {
        this.ids = ids;
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : servicesToReconcile(state, changed)) {
            if (!service.getRemoved() && service.hasGlobal()) {
                reconcile(state, service, plan);
            }
        }
        return plan.build();
    }

    /**
     * Includes jobs whose tasks changed, because a job's slot on a drained node may have to be removed when its task
     * terminates.
     */
    private static Collection<Service> servicesToReconcile(ClusterState state, Changes changed) {
        return changed.nodes().isEmpty() && !mayHaveAdvancedDrain(state, changed)
                ? changed.affectedServicesIn(state).stream()
                        .filter(service -> service.hasJob() || changed.services().contains(service.getId()))
                        .toList()
                : state.services();
    }

    /** True if a task has changed on a drained node. The node of a deleted task is unknown. */
    private static boolean mayHaveAdvancedDrain(ClusterState state, Changes changed) {
        boolean deleted = false;
        for (String id : changed.tasks()) {
            Optional<Task> task = state.task(id);
            // Reacting to this planner's own removals would put all batches into one round.
            if (task.filter(found -> found.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                    || TaskStates.isTerminal(found))
                    .map(Task::getNodeId).flatMap(state::node).filter(GlobalPlanner::isDrained).isPresent()) {
                return true;
            }
            deleted |= task.isEmpty();
        }
        return deleted && state.nodes().stream().anyMatch(GlobalPlanner::isDrained);
    }

    private static boolean isDrained(Node node) {
        return node.getAvailability() == Node.Availability.DRAIN;
    }

    private void reconcile(ClusterState state, Service service, Plan.Builder plan) {
        NodeSelector selector = NodeSelector.of(state.currentRevision(service).orElseGet(Revision::getDefaultInstance));
        Map<String, Slot> byNode = new HashMap<>();
        List<Slot> slots = Slot.existingOf(state, service.getId());
        slots.forEach(slot -> byNode.putIfAbsent(slot.tasks().getLast().getOnlyNodeId(), slot));
        List<Slot> surplus = slots.stream().filter(slot -> {
            String nodeId = slot.tasks().getLast().getOnlyNodeId();
            return !slot.equals(byNode.get(nodeId))
                    || (state.node(nodeId).filter(node -> mayKeepSlot(selector, node))
                            .filter(node -> !isDrained(node) || waitsForOthers(state, slot)).isEmpty()
                            && !isKeptForJob(state, service, slot));
        }).toList();
        boolean mayCreateTasks = ScheduledRuns.mayCreateTasks(state, service);
        List<Node> nodesWithoutSlot = state.nodes().stream()
                .filter(node -> mayCreateTasks && !byNode.containsKey(node.getId()) && mayGetSlot(selector, node))
                .toList();
        surplus.stream().limit(batchSize).forEach(plan::remove);
        createSlots(state, service, nodesWithoutSlot.stream().limit(batchSize).toList(), plan);
        if (Math.max(surplus.size(), nodesWithoutSlot.size()) > batchSize) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
    }

    private void createSlots(ClusterState state, Service service, List<Node> nodes, Plan.Builder plan) {
        if (nodes.isEmpty()) {
            return;
        }
        Set<Integer> usedNumbers =
                Slot.allOf(state, service.getId()).stream().map(Slot::number).collect(Collectors.toSet());
        StartGate gate = new StartGate(state);
        long scheduledRun = CurrentSpec.scheduledRun(service.getScheduleStatus());
        int number = 1;
        for (Node node : nodes) {
            Optional<Task> stopping = stoppingTask(state, service, node);
            if (stopping.isPresent()) {
                plan.create(NewTask.gated(ids, new SlotId(service.getId(), stopping.get().getSlot()),
                        service.getRevision(), stopping).setScheduledRun(scheduledRun).build());
                continue;
            }
            while (!usedNumbers.add(number)) {
                number++;
            }
            plan.create(NewTask.firstInSlot(state, ids, new SlotId(service.getId(), number), service, gate)
                    .setOnlyNodeId(node.getId())
                    .setScheduledRun(scheduledRun)
                    .build());
        }
    }

    /**
     * Returns the service's task that is still stopping on the node, for example after a drain was reverted. The next
     * task must wait for it to terminate.
     */
    private static Optional<Task> stoppingTask(ClusterState state, Service service, Node node) {
        return state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> task.getServiceId().equals(service.getId())
                        && task.getOnlyNodeId().equals(node.getId()) && TaskStates.occupiesNode(task))
                .reduce((older, newer) -> newer);
    }

    /**
     * True if the slot must be kept for a job. A job that has started on a node finishes there, and its slot then
     * prevents it from running there again in the same run.
     */
    private static boolean isKeptForJob(ClusterState state, Service service, Slot slot) {
        if (!service.hasJob()) {
            return false;
        }
        CurrentSpec current = new CurrentSpec(state, service);
        return slot.desiredTasks().isEmpty()
                ? slot.tasks().stream().anyMatch(current::isInCurrentRun)
                : slot.desiredTasks().stream()
                        .anyMatch(task -> current.isInCurrentRun(task) && Eviction.isStartedJob(state, task)
                                && (TaskStates.isTerminal(task) || state.node(task.getNodeId()).isPresent()));
    }

    /** True if at least one node is eligible for a slot of the service. */
    public static boolean hasEligibleNodes(ClusterState state, Service service) {
        return state.currentRevision(service).map(NodeSelector::of)
                .filter(selector -> state.nodes().stream().anyMatch(node -> mayGetSlot(selector, node))).isPresent();
    }

    private static boolean mayKeepSlot(NodeSelector selector, Node node) {
        return selector.checkPlacement(node).isEmpty() && !selector.devices().isKnownToBeUnmetBy(node);
    }

    private static boolean mayGetSlot(NodeSelector selector, Node node) {
        return HeldNodes.isReadyAndNotHeld(node) && node.hasDescription() && NodeConditions.isActive(node)
                && selector.check(node).isEmpty();
    }

    /**
     * True if the slot stays on a drained node until the node's other tasks have stopped, because its task may ship
     * their logs. It needs a running task, because none starts on a drained node.
     */
    private static boolean waitsForOthers(ClusterState state, Slot slot) {
        for (Task task : slot.desiredTasks()) {
            if (isGlobal(state, task) && TaskStates.isRunning(task) && EffectiveTaskState.fillsSlot(state, task)) {
                return state.tasksOnNode(task.getNodeId()).stream().anyMatch(other -> stopsFirst(state, other))
                        && !sharesVolumeWithReplica(state, task);
            }
        }
        return false;
    }

    private static boolean isGlobal(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(service -> service.hasGlobal() && !service.hasJob())
                .isPresent();
    }

    /** A task that is gated does not count, because it may be waiting for the global task's data. */
    private static boolean stopsFirst(ClusterState state, Task task) {
        return TaskStates.occupiesNode(task) && task.getDesired().getState() != TaskState.TASK_STATE_READY
                && !isGlobal(state, task);
    }

    /** A volume cannot move while a global task uses it, so that the replica could not leave with its data. */
    private static boolean sharesVolumeWithReplica(ClusterState state, Task task) {
        return LocalVolumes.of(state, task).stream()
                .flatMap(volume -> VolumeRecords.holder(state, volume, task.getNodeId()).stream())
                .flatMap(VolumeRecords::users).flatMap(slot -> state.service(slot.getServiceId()).stream())
                .anyMatch(service -> !service.hasGlobal());
    }
}
