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
 * Gives each task that waits a node, once and for all. Where no node fits, the task says why, and is tried
 * again when what it waits for may have come. Nodes that come back attract new tasks only: nothing that runs is moved.
 */
public final class Scheduler implements Planner {

    /** Not by id, which is random: the same history has to give the same placement. */
    private static final Comparator<Task> QUEUE =
            Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion())
                    .thenComparing(Task::getServiceId)
                    .thenComparingInt(Task::getSlot)
                    .thenComparing(Task::getId);

    private final int mostAtOnce;

    /**
     * A scheduler that does its work in steps.
     *
     * @param mostAtOnce so many tasks get a node in one plan; the next one goes on at once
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
        // What was placed took room that others may have hoped for: they are told, and those before them in the queue come first.
        return alone.placed() ? placeAll(state, nowMillis) : alone.plan();
    }

    /** Which nodes don't take a task that waits for one, and by which rules: what its error sums up. */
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
                // Nobody else is told why he waits: that is known when all have had their turn.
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
     * A restart is prepared while its delay runs, except where the task before it could not even be prepared: then that is what has to
     * wait, or an image that does not exist would be asked for without a pause.
     */
    private static boolean isHeldOff(ClusterState state, Task task, long nowMillis) {
        return RestartDelay.endMillis(state, task) > nowMillis && state.task(task.getPredecessorId())
                .map(before -> before.getStatus().getState())
                .filter(seen -> seen != TaskState.TASK_STATE_REJECTED)
                .isEmpty();
    }

    /** The tasks that wait among those that changed, and of the services that did: for without more room no others can be placed. */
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
     * Whether something changed that any waiting task may wait for: a node, the room on one, a volume, or the order in which slots are replaced that
     * hold some. Without that only the tasks concerned are looked at, for there may be very many that wait.
     */
    private static boolean movesRoom(ClusterState state, Changes changed) {
        return !changed.nodes().isEmpty()
                || changed.objects().stream().anyMatch(id -> mayBeVolume(state, id))
                || changed.services().stream().flatMap(id -> state.tasksOfService(id).stream())
                        .anyMatch(TaskStates::occupies)
                || changed.tasks().stream().anyMatch(id -> movesRoom(state, state.task(id)));
    }

    /** Tasks go where their data is; of what is gone nobody can say what it was. */
    private static boolean mayBeVolume(ClusterState state, String objectId) {
        return state.object(objectId).map(NamedObject::hasVolume).orElse(true);
    }

    /** Most changes are those of a task that occupies its node before and after, alone of its slot: they move nothing. */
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
