package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.RestartDelay;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Assigns each pending task to a node, permanently. If no node fits, the reason is recorded in the task, and the task
 * is retried when a relevant change occurs. Nodes that return receive only new tasks; running tasks are never
 * rebalanced.
 */
public final class Scheduler implements Planner {

    /** Does not order primarily by id, which is random, because the same history must yield the same placement. */
    private static final Comparator<Task> QUEUE =
            Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion())
                    .thenComparing(Task::getServiceId)
                    .thenComparingInt(Task::getSlot)
                    .thenComparing(Task::getId);

    private final int mostAtOnce;

    /**
     * Creates a scheduler that works in batches.
     *
     * @param batchSize the maximum number of tasks assigned in one plan; the next plan follows immediately
     */
    public Scheduler(int mostAtOnce) {
        this.mostAtOnce = mostAtOnce;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        if (!state.hasUnassignedTasks()) {
            return Plan.NOTHING;
        }
        if (movesRoom(state, changed)) {
            return placeAll(state, nowMillis);
        }
        Placement alone = place(state, concerned(state, changed), nowMillis);
        // A placement consumes capacity that other pending tasks may need. Replan with all of them, so that earlier
        // tasks in the queue come first and the others get updated reasons.
        return alone.placed() ? placeAll(state, nowMillis) : alone.plan();
    }

    /**
     * Returns a function that lists the nodes that reject a pending task, with the reasons. The task's error summarizes
     * this list.
     */
    public static Function<Task, List<RejectedNode>> refusing(ClusterState state, long nowMillis) {
        return new NodeRanking(state, nowMillis)::refusing;
    }

    private Plan placeAll(ClusterState state, long nowMillis) {
        return place(state, state.unassignedTasks(), nowMillis).plan();
    }

    private record Placement(Plan plan, boolean placed) {}

    private Placement place(ClusterState state, List<Task> tasks, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        NodeRanking spread = new NodeRanking(state, nowMillis);
        List<Task> hopeful = new ArrayList<>();
        List<Task> left = new ArrayList<>();
        for (Task task : tasks) {
            if (isHeldOff(state, task, nowMillis)) {
                plan.wake(TimerKey.task(task.getId()), RestartDelay.endMillis(state, task));
            } else {
                (spread.mayPlace(task) ? hopeful : left).add(task);
            }
        }
        int placed = 0;
        hopeful.sort(QUEUE);
        for (Task task : hopeful) {
            Optional<NodeRanking.Seat> seat = spread.place(task);
            if (seat.isEmpty()) {
                left.add(task);
            } else if (placed == mostAtOnce) {
                // Record no reasons for the other tasks yet: the reasons are known only after all tasks have been
                // tried.
                plan.rest(TimerKey.node(seat.get().nodeId()));
                return new Placement(plan.build(), true);
            } else {
                plan.assign(task, seat.get().nodeId(), seat.get().addresses(), seat.get().resources());
                placed++;
            }
        }
        left.stream()
                .filter(task -> !task.getStatus().getError().equals(spread.whyNot(task)))
                .sorted(QUEUE)
                .forEach(task -> plan.explainPending(task, spread.whyNot(task)));
        return new Placement(plan.build(), placed > 0);
    }

    /**
     * True if scheduling must wait for the restart delay. A restart is normally prepared during its delay, but not if
     * the predecessor failed during preparation; otherwise a missing image would be pulled in a tight loop.
     */
    private static boolean isHeldOff(ClusterState state, Task task, long nowMillis) {
        return RestartDelay.endMillis(state, task) > nowMillis && state.task(task.getPredecessorId())
                .map(before -> before.getStatus().getState())
                .filter(seen -> seen != TaskState.TASK_STATE_REJECTED)
                .isEmpty();
    }

    /**
     * Returns the pending tasks among the changed tasks and of the changed services. No other task can be placed unless
     * capacity has changed.
     */
    private static List<Task> concerned(ClusterState state, Changes changed) {
        Map<String, Task> concerned = new TreeMap<>();
        Stream.concat(
                changed.tasks().stream().map(state::task).flatMap(Optional::stream),
                changed.services().stream().flatMap(service -> state.tasksOfService(service).stream()))
                .filter(Scheduler::waits)
                .forEach(task -> concerned.put(task.getId(), task));
        return List.copyOf(concerned.values());
    }

    /**
     * True if a change may affect any pending task: a change of a node, of a node's free capacity, of a volume, or of
     * the update order of slots that hold capacity. Otherwise only the affected tasks are tried, because very many
     * tasks may be pending.
     */
    private static boolean movesRoom(ClusterState state, Changes changed) {
        return !changed.nodes().isEmpty()
                || changed.objects().stream().anyMatch(id -> mayBeVolume(state, id))
                || changed.services().stream().flatMap(id -> state.tasksOfService(id).stream())
                        .anyMatch(TaskStates::occupies)
                || changed.tasks().stream().anyMatch(id -> movesRoom(state, state.task(id)));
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
    private static boolean movesRoom(ClusterState state, Optional<Task> changed) {
        if (changed.filter(Scheduler::waits).isPresent()) {
            return false;
        }
        return changed.filter(TaskStates::occupies).isEmpty()
                || state.tasksOfSlot(changed.get().getServiceId(), changed.get().getSlot())
                        .stream()
                        .anyMatch(other -> !other.getId().equals(changed.get().getId())
                                && (TaskStates.occupies(other) || waits(other)));
    }

    private static boolean waits(Task task) {
        return task.getNodeId().isEmpty() && TaskStates.wanted(task);
    }
}
