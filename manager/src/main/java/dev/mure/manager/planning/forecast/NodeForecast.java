package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.Eviction;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The predicted outcome for the tasks that must leave a node, assuming that nothing fails.
 *
 * @param durationMillis the time until the last movable task has left and its successor is running; empty if the
 *     simulation was cut short or the time depends on how long a job runs
 */
public record NodeForecast(List<Departure> departures, OptionalLong durationMillis) {

    /**
     * The simulation stops after this much virtual time without progress, because unrelated timers may fire forever.
     * Longer than any default timeout for a slot.
     */
    private static final long STANDSTILL_MILLIS = 30 * 60_000;

    public NodeForecast {
        departures = List.copyOf(departures);
    }

    /**
     * The outcome for one task.
     *
     * @param toNodeId the node of its successor; empty unless the task moves
     * @param reason the reason why the task stays or is stranded; empty otherwise
     */
    public record Departure(Task task, Fate fate, String toNodeId, String reason) {

        private boolean isDone() {
            return fate == Fate.MOVES || fate == Fate.ENDS;
        }
    }

    /**
     * Runs the planners in virtual time until the tasks have left the node or progress stalls.
     *
     * @param update the mutations to apply first
     * @param mayContinue checked at each step; when it returns false, the outcome of tasks that have not been handled
     *     yet stays unspecified
     */
    public static NodeForecast of(ClusterState state, String nodeId, List<Mutation> update, long nowMillis,
            BooleanSupplier mayGoOn) {
        VirtualCluster cluster = new VirtualCluster(state, nowMillis);
        cluster.beginAt(nodeId, update);
        ClusterState updated = cluster.state();
        List<Task> leaving = state.tasksOnNode(nodeId)
                .stream()
                .filter(task -> EffectiveTaskState.serves(state, task)
                        && (Eviction.due(updated, task) || Eviction.finishesFirst(updated, task)))
                .toList();
        List<Task> open = new ArrayList<>(leaving);
        boolean waitsForJob = open.removeIf(task -> Eviction.finishesFirst(updated, task));
        long lastMillis = nowMillis;
        boolean followed = true;
        while (followed && !open.isEmpty() && cluster.nowMillis() - lastMillis < STANDSTILL_MILLIS && cluster.step()) {
            if (open.removeIf(task -> departure(cluster.state(), task).isDone())) {
                lastMillis = cluster.nowMillis();
            }
            followed = open.isEmpty() || mayGoOn.getAsBoolean();
        }
        ClusterState end = cluster.state();
        return followed
                ? new NodeForecast(leaving.stream().map(task -> departure(end, task)).toList(),
                        waitsForJob ? OptionalLong.empty() : OptionalLong.of(lastMillis - nowMillis))
                : new NodeForecast(leaving.stream().map(task -> soFar(end, task)).toList(), OptionalLong.empty());
    }

    /**
     * Returns the outcome for a simulation that was cut short. A successor that has a node is assumed to run there,
     * because nothing fails in a forecast.
     */
    private static Departure soFar(ClusterState state, Task task) {
        Departure found = departure(state, task);
        List<Task> successors = successors(state, task);
        return found.isDone() || found.fate() == Fate.FINISHES || refusal(successors).isPresent()
                ? found
                : successors.stream()
                        .filter(next -> !EffectiveTaskState.unassigned(next))
                        .findFirst()
                        .map(next -> new Departure(task, Fate.MOVES, next.getNodeId(), ""))
                        .orElseGet(() -> new Departure(task, Fate.FATE_UNSPECIFIED, "", ""));
    }

    /** Returns the task's outcome, treating the given state as final. */
    private static Departure departure(ClusterState state, Task task) {
        if (Eviction.finishesFirst(state, task)) {
            return new Departure(task, Fate.FINISHES, "", "");
        }
        List<Task> successors = successors(state, task);
        Optional<String> refusal = refusal(successors);
        if (state.task(task.getId()).filter(TaskStates::live).isPresent()) {
            return new Departure(task, Fate.STAYS, "",
                    refusal.orElse("its service can't spare it while others of its tasks don't run or don't move"));
        }
        if (!task.getOnlyNodeId().isEmpty() || successors.isEmpty()) {
            return new Departure(task, Fate.ENDS, "", "");
        }
        return successors.stream()
                .filter(TaskStates::running)
                .findFirst()
                .map(next -> new Departure(task, Fate.MOVES, next.getNodeId(), ""))
                .orElseGet(
                        () -> new Departure(task, Fate.STRANDED, "", refusal.orElse("its successor does not start")));
    }

    private static List<Task> successors(ClusterState state, Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()))
                .others(task)
                .stream()
                .filter(other -> EffectiveTaskState.holds(state, other))
                .toList();
    }

    private static Optional<String> refusal(List<Task> successors) {
        return successors.stream().map(next -> next.getStatus().getError()).filter(why -> !why.isEmpty()).findFirst();
    }
}
