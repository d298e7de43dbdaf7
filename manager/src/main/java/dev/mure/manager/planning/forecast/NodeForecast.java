package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The predicted outcome for the tasks that must leave a node, assuming that nothing fails.
 *
 * @param durationMillis the time until the last movable task has left and its successor is running; empty if the
 *     simulation was cut short or the time depends on how long a job runs
 * @param stoppedServiceIds the services that lose their last running task
 */
public record NodeForecast(List<Departure> departures, OptionalLong durationMillis, Set<String> stoppedServiceIds) {

    /**
     * The simulation stops after this much virtual time without progress, because unrelated timers may fire forever.
     * Longer than any default timeout for a slot.
     */
    private static final long STALL_TIMEOUT_MILLIS = 30 * 60_000;

    public NodeForecast {
        departures = List.copyOf(departures);
        stoppedServiceIds = Set.copyOf(stoppedServiceIds);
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
            BooleanSupplier mayContinue) {
        VirtualCluster cluster = new VirtualCluster(state, nowMillis);
        cluster.startForNode(nodeId, update);
        ClusterState updated = cluster.state();
        List<Task> leaving = state.tasksOnNode(nodeId)
                .stream()
                .filter(task -> EffectiveTaskState.mayBeRunning(state, task)
                        && (Eviction.mustLeaveNode(updated, task) || Eviction.isDeferredForJob(updated, task)))
                .toList();
        List<Task> pending = new ArrayList<>(leaving);
        boolean waitsForJob = pending.removeIf(task -> Eviction.isDeferredForJob(updated, task));
        long lastProgressMillis = nowMillis;
        boolean withinBudget = true;
        while (withinBudget && !pending.isEmpty() && cluster.nowMillis() - lastProgressMillis < STALL_TIMEOUT_MILLIS
                && cluster.step()) {
            if (pending.removeIf(task -> departure(cluster.state(), task).isDone())) {
                lastProgressMillis = cluster.nowMillis();
            }
            withinBudget = pending.isEmpty() || mayContinue.getAsBoolean();
        }
        ClusterState finalState = cluster.state();
        List<Departure> departures = new ArrayList<>();
        for (Task task : leaving) {
            departures.add(withinBudget ? departure(finalState, task) : partialDeparture(finalState, task));
        }
        return new NodeForecast(departures,
                withinBudget && !waitsForJob ? OptionalLong.of(lastProgressMillis - nowMillis) : OptionalLong.empty(),
                stoppedServiceIds(finalState, departures));
    }

    private static Set<String> stoppedServiceIds(ClusterState state, List<Departure> departures) {
        Set<String> ids = new HashSet<>();
        for (Departure departure : departures) {
            if (departure.fate() == Fate.STRANDED || departure.fate() == Fate.ENDS) {
                ids.add(departure.task().getServiceId());
            }
        }
        // A task that has a node is assumed to run there, even if the simulation ended before it did.
        ids.removeIf(id -> state.service(id).filter(service -> !service.hasJob() && !service.getRemoved()).isEmpty()
                || state.tasksOfService(id).stream().anyMatch(task -> TaskStates.isLive(task) && !stopsLast(state, task)
                        && !EffectiveTaskState.isUnassigned(task) && !EffectiveTaskState.isLost(state, task)));
        return ids;
    }

    /**
     * Returns the outcome for a simulation that was cut short. A successor that has a node is assumed to run there,
     * because nothing fails in a forecast.
     */
    private static Departure partialDeparture(ClusterState state, Task task) {
        Departure outcome = departure(state, task);
        List<Task> successors = successors(state, task);
        return outcome.isDone() || outcome.fate() == Fate.FINISHES || firstError(successors).isPresent()
                ? outcome
                : successors.stream()
                        .filter(successor -> !EffectiveTaskState.isUnassigned(successor))
                        .findFirst()
                        .map(successor -> new Departure(task, Fate.MOVES, successor.getNodeId(), ""))
                        .orElseGet(() -> new Departure(task, Fate.FATE_UNSPECIFIED, "", ""));
    }

    /** Returns the task's outcome, treating the given state as final. */
    private static Departure departure(ClusterState state, Task task) {
        if (Eviction.isDeferredForJob(state, task)) {
            return new Departure(task, Fate.FINISHES, "", "");
        }
        if (stopsLast(state, task)) {
            return new Departure(task, Fate.ENDS, "", "");
        }
        List<Task> successors = successors(state, task);
        Optional<String> error = firstError(successors);
        if (state.task(task.getId()).filter(TaskStates::isLive).isPresent()) {
            return new Departure(task, Fate.STAYS, "",
                    error.orElse(
                            "it can't be stopped while its service's other tasks are not running or can't be moved"));
        }
        if (!task.getOnlyNodeId().isEmpty() || successors.isEmpty()) {
            return new Departure(task, Fate.ENDS, "", "");
        }
        return successors.stream()
                .filter(TaskStates::isRunning)
                .findFirst()
                .map(successor -> new Departure(task, Fate.MOVES, successor.getNodeId(), ""))
                .orElseGet(
                        () -> new Departure(task, Fate.STRANDED, "", error.orElse("its replacement does not start")));
    }

    /** True for a global task on a drained node. It only waits for the other tasks, and blocks nothing itself, unless its budget keeps it. */
    private static boolean stopsLast(ClusterState state, Task task) {
        return state.node(task.getOnlyNodeId()).filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                .flatMap(_ -> state.service(task.getServiceId()))
                .filter(service -> new StopGate(state, service, state.clockMillis())
                        .refusal(Stop.ofSlot(StopCause.STOP_CAUSE_DRAIN,
                                Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()))))
                        .isEmpty())
                .isPresent();
    }

    private static List<Task> successors(ClusterState state, Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()))
                .otherTasks(task)
                .stream()
                .filter(other -> EffectiveTaskState.fillsSlot(state, other))
                .toList();
    }

    private static Optional<String> firstError(List<Task> successors) {
        return successors.stream().map(successor -> successor.getStatus().getError())
                .filter(message -> !message.isEmpty()).findFirst();
    }
}
