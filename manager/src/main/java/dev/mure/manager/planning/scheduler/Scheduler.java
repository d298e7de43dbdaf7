package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Assigns each pending task to a node, permanently. If no node fits, the reason is recorded in the task, and the task
 * is retried when a relevant change occurs. Nodes that return receive only new tasks; running tasks are never
 * rebalanced.
 */
public final class Scheduler implements Planner {

    /** Does not order primarily by id, which is random, because the same history must yield the same placement. */
    static final Comparator<Task> QUEUE_ORDER =
            Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion())
                    .thenComparing(Task::getServiceId)
                    .thenComparingInt(Task::getSlot)
                    .thenComparing(Task::getId);

    private final int batchSize;

    /**
     * Creates a scheduler that works in batches.
     *
     * @param batchSize the maximum number of tasks assigned in one plan; the next plan follows immediately
     */
    public Scheduler(int batchSize) {
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        if (!state.hasUnassignedTasks()) {
            return Plan.EMPTY;
        }
        if (affectsCapacity(state, changed)) {
            return placeAll(state, nowMillis);
        }
        List<Task> affected = affectedTasks(state, changed);
        if (affected.isEmpty()) {
            return Plan.EMPTY;
        }
        if (affected.stream().anyMatch(task -> !state.demandOf(task).equals(ResourceDemand.NONE))) {
            return placeAll(state, nowMillis); // Such a task may hold capacity even if it is not placed.
        }
        Placement partial = place(state, affected, nowMillis);
        // A placement consumes capacity that other pending tasks may need. Replan with all of them, so that earlier
        // tasks in the queue come first and the others get updated reasons.
        return partial.placed() ? placeAll(state, nowMillis) : partial.plan();
    }

    /**
     * Returns a function that lists the nodes that reject a pending task, with the reasons. The task's error summarizes
     * this list.
     */
    public static Function<Task, List<RejectedNode>> rejectedNodes(ClusterState state, long nowMillis) {
        return new NodeRanking(state, nowMillis)::rejectedNodes;
    }

    /** Returns a function that gives the node to which a pending task would be assigned. */
    public static Function<Task, Optional<Node>> bestNodes(ClusterState state, long nowMillis) {
        return new NodeRanking(state, nowMillis)::bestNode;
    }

    /** Returns why no node accepts a pending task; empty if one does. */
    public static Optional<String> findRejection(ClusterState state, Task task, long nowMillis) {
        NodeRanking ranking = new NodeRanking(state, nowMillis);
        return ranking.place(task).isPresent()
                ? Optional.empty()
                : Optional.of(UnschedulableReasons.noSuitableNode(ranking.rejectedNodes(task)));
    }

    /** Returns a test for pending tasks that no node accepts. Each task that passes takes its capacity from the next. */
    public static Predicate<Task> rejects(ClusterState state, long nowMillis) {
        NodeRanking ranking = new NodeRanking(state, nowMillis);
        return task -> ranking.place(task).isEmpty();
    }

    private Plan placeAll(ClusterState state, long nowMillis) {
        return place(state, state.unassignedTasks(), nowMillis).plan();
    }

    private record Placement(Plan plan, boolean placed) {}

    private Placement place(ClusterState state, List<Task> tasks, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        NodeRanking ranking = new NodeRanking(state, nowMillis);
        List<Task> placeable = new ArrayList<>();
        List<Task> unschedulable = new ArrayList<>();
        for (Task task : tasks) {
            if (isInBackoff(state, task, nowMillis)) {
                plan.wakeAt(TimerKey.task(task.getId()), RestartDelay.endMillis(state, task));
            } else {
                (ranking.mayPlace(task) ? placeable : unschedulable).add(task);
            }
        }
        int placed = 0;
        placeable.sort(QUEUE_ORDER);
        for (Task task : ranking.inPlacementOrder(placeable)) {
            Optional<NodeRanking.NodeAssignment> assignment = ranking.place(task);
            if (assignment.isEmpty()) {
                unschedulable.add(task);
            } else if (placed == batchSize) {
                // Record no reasons for the other tasks yet: the reasons are known only after all tasks have been
                // tried.
                plan.yieldRound(TimerKey.node(assignment.get().nodeId()));
                return new Placement(plan.build(), true);
            } else {
                plan.assign(task, assignment.get().nodeId(), assignment.get().addresses(),
                        assignment.get().resources());
                placed++;
            }
        }
        unschedulable.sort(QUEUE_ORDER);
        for (Task task : unschedulable) {
            NodeRanking.Refusal refusal = ranking.explainUnschedulable(task);
            if (!task.getStatus().getError().equals(refusal.error())
                    || task.getStatus().getErrorReason().getCode() != refusal.code()) {
                plan.explainPending(task, refusal.code(), refusal.error());
            }
        }
        return new Placement(plan.build(), placed > 0);
    }

    /**
     * True if scheduling must wait for the restart delay. A restart is normally prepared during its delay, but not if
     * the predecessor failed during preparation; otherwise a missing image would be pulled in a tight loop.
     */
    private static boolean isInBackoff(ClusterState state, Task task, long nowMillis) {
        return RestartDelay.endMillis(state, task) > nowMillis && state.task(task.getPredecessorId())
                .map(predecessor -> predecessor.getStatus().getState())
                .filter(observed -> observed != TaskState.TASK_STATE_REJECTED)
                .isEmpty();
    }

    /**
     * Returns the pending tasks among the changed tasks, and of the changed services. No other task can be placed unless
     * capacity has changed.
     */
    private static List<Task> affectedTasks(ClusterState state, Changes changed) {
        Map<String, Task> affected = new TreeMap<>();
        List<Task> tasks = changed.tasks().stream().map(state::task).flatMap(Optional::stream).toList();
        Stream.concat(tasks.stream(),
                changed.services().stream().flatMap(service -> state.tasksOfService(service).stream()))
                .filter(Scheduler::isPending)
                .forEach(task -> affected.put(task.getId(), task));
        return List.copyOf(affected.values());
    }

    /**
     * True if a change may affect any pending task: a change of a node, of a node's free capacity, of a volume, or of
     * the update order of slots that hold capacity. Otherwise only the affected tasks are tried, because very many
     * tasks may be pending.
     */
    private static boolean affectsCapacity(ClusterState state, Changes changed) {
        return !changed.nodes().isEmpty()
                || changed.objects().stream().anyMatch(id -> mayBeVolume(state, id))
                || changed.services().stream().anyMatch(id -> occupiesNodes(state, id))
                || changed.tasks().stream().anyMatch(id -> affectsCapacity(state, state.task(id)));
    }

    private static boolean occupiesNodes(ClusterState state, String serviceId) {
        return !state.liveTasksByNode(serviceId).isEmpty()
                || state.tasksOfService(serviceId).stream().anyMatch(TaskStates::occupiesNode);
    }

    /**
     * Volumes affect placement, because tasks follow their data. The kind of a deleted object is unknown, so it may
     * have been a volume.
     */
    private static boolean mayBeVolume(ClusterState state, String objectId) {
        return state.object(objectId).map(NamedObject::hasVolume).orElse(true);
    }

    /**
     * Most changes concern a task that occupies its node before and after and is alone in its slot. Such changes do not
     * affect capacity.
     */
    private static boolean affectsCapacity(ClusterState state, Optional<Task> changed) {
        if (changed.filter(Scheduler::isPending).isPresent()) {
            return false;
        }
        return changed.filter(TaskStates::occupiesNode).isEmpty() || mayHaveFreedOthers(state, changed.get())
                || state.tasksOfSlot(changed.get().getServiceId(), changed.get().getSlot())
                        .stream()
                        .anyMatch(other -> !other.getId().equals(changed.get().getId())
                                && (TaskStates.occupiesNode(other) || isPending(other)));
    }

    /**
     * A newly assigned task may have taken over the unused data that others were waiting for, which frees them to run
     * elsewhere. It may also have ended a hold, by leaving its data or by taking the node's last address.
     */
    private static boolean mayHaveFreedOthers(ClusterState state, Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_ASSIGNED
                && (task.getAddressesCount() > 0 || CapacityHolds.hasMounts(state, task));
    }

    private static boolean isPending(Task task) {
        return task.getNodeId().isEmpty() && TaskStates.isDesired(task);
    }
}
