package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.StopPermit;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether tasks that may be running may stop, and issues the permits. {@link StopRules} says which rules apply
 * to which cause. Whose turn it is, the callers decide. An instance serves one service in one snapshot of the state, and
 * counts the stops that it has permitted.
 */
public final class StopGate {

    /** The rules that can keep a task, in the order in which they are asked. */
    public enum Rule {
        /** The successor is not prepared. */
        PREPARATION,
        /** Another task of the slot is still stopping, so the successor could not start at once. */
        EXTRA_TASK,
        /** The successor could not start, because its data is in use or being moved. */
        DATA,
        /** Too many slots are out of service. */
        BUDGET
    }

    private final ClusterState state;
    private final Service service;
    private final StartGate startGate;
    private final Function<Boolean, DisruptionBudget> countSlots;
    /** By whether absent nodes count. Counting visits the slots, and most gates are never asked. */
    private final Map<Boolean, DisruptionBudget> budgets = new HashMap<>();
    private int disrupted;

    /**
     * Creates the gate from a part of the service's slots.
     *
     * @param quietSlots the number of further slots, which are all {@linkplain QuietSlots quiet}
     */
    public StopGate(ClusterState state, Service service, List<Slot> slots, int quietSlots, long nowMillis) {
        this(state, service,
                absentNodes -> new DisruptionBudget(state, service, slots, quietSlots, absentNodes, nowMillis));
    }

    public StopGate(ClusterState state, Service service, long nowMillis) {
        this(state, service, absentNodes -> {
            QuietSlots quiet = QuietSlots.of(state, service);
            return new DisruptionBudget(state, service, quiet.others(), quiet.count(), absentNodes, nowMillis);
        });
    }

    private StopGate(ClusterState state, Service service, Function<Boolean, DisruptionBudget> countSlots) {
        this.state = state;
        this.service = service;
        this.startGate = new StartGate(state);
        this.countSlots = countSlots;
    }

    /**
     * Permits a stop whose cause waits for nothing.
     *
     * @param desired SHUTDOWN or REMOVE
     */
    public static StopPermit atOnce(StopCause cause, Task task, TaskState desired) {
        if (StopRules.of(cause).limit() != StopRules.Limit.NONE
                || (cause == StopCause.STOP_CAUSE_REDUNDANT && TaskStates.isAvailable(task))) {
            throw new IllegalArgumentException("task " + task.getId() + " cannot stop at once for " + cause);
        }
        return new StopPermit(task, desired, cause);
    }

    /** Cancels a task that is no longer needed, unless it serves and no other task of its slot may. */
    public static void cancelRedundant(ClusterState state, Task task, Plan.Builder plan) {
        if (!TaskStates.mayRun(task)) {
            plan.cancel(task);
        } else if (!EffectiveTaskState.isAvailable(state, task) || slotOf(state, task).otherTasks(task).stream()
                .anyMatch(other -> EffectiveTaskState.mayBeRunning(state, other))) {
            plan.stop(new StopPermit(task, TaskState.TASK_STATE_SHUTDOWN, StopCause.STOP_CAUSE_REDUNDANT));
        }
    }

    /** Stops the tasks, and returns true, unless a rule refuses. */
    public boolean stop(Stop stop, Plan.Builder plan) {
        if (refusal(stop).isPresent()) {
            return false;
        }
        TaskState desired = stop.removesSlot() ? TaskState.TASK_STATE_REMOVE : TaskState.TASK_STATE_SHUTDOWN;
        stop.tasks().forEach(task -> plan.stop(new StopPermit(task, desired, stop.cause())));
        disrupted += slotsDisruptedBy(stop);
        return true;
    }

    /** Returns the first rule that refuses the stop; empty if none does. */
    public Optional<Rule> refusal(Stop stop) {
        return Stream.of(Rule.values()).filter(rule -> refuses(rule, stop)).findFirst();
    }

    public boolean refuses(Rule rule, Stop stop) {
        boolean awaitsSuccessor =
                StopRules.of(stop.cause()).awaitsSuccessor() && !leavesItsNode(stop) && !hasTakenOver(stop);
        return switch (rule) {
            case PREPARATION -> awaitsSuccessor && stop.successor().filter(next -> isPrepared(next, stop)).isEmpty();
            case EXTRA_TASK -> awaitsSuccessor
                    && stop.successor().filter(next -> !slotOf(state, next).hasNoStoppingTasks(state)).isPresent();
            case DATA -> awaitsSuccessor && dataConflict(stop).isPresent();
            case BUDGET -> exceedsLimit(stop);
        };
    }

    /** Returns the reason why the successor could not start on its data. */
    public Optional<DataConflict> dataConflict(Stop stop) {
        return stop.successor().flatMap(next -> startGate.conflictsOf(next).stream().findFirst());
    }

    /** Returns the budget that applies to stops of this cause. */
    public DisruptionBudget budget(StopCause cause) {
        return budgets.computeIfAbsent(
                service.hasMaxUnavailable() && StopRules.of(cause).limit() != StopRules.Limit.BUDGET_OF_PRESENT_NODES,
                countSlots);
    }

    /** True if the budget has no room for another slot, after the stops that this gate has permitted. */
    public boolean isUsedUp(StopCause cause) {
        return disrupted >= budget(cause).remaining();
    }

    /** Returns the number of slots that this gate's permits take out of service. */
    public int disrupted() {
        return disrupted;
    }

    private boolean exceedsLimit(Stop stop) {
        int slots = slotsDisruptedBy(stop);
        return slots > 0 && switch (StopRules.of(stop.cause()).limit()) {
            case BUDGET, BUDGET_OF_PRESENT_NODES ->
                    (service.hasMaxUnavailable() || !leavesItsNode(stop)) && isUsedUp(stop.cause());
            case EXPLICIT_BUDGET_TOGETHER -> service.hasMaxUnavailable() && exceedsBudgetTogether(stop, slots);
            case TURNS_OF_MEMBERS -> new Members(state, service).areOutOfTurns(disrupted);
            case NONE -> false;
        };
    }

    private boolean exceedsBudgetTogether(Stop stop, int slots) {
        DisruptionBudget budget = budget(stop.cause());
        Set<Integer> own = stop.tasks().stream().map(Task::getSlot).collect(Collectors.toSet());
        boolean otherIsDown =
                disrupted > 0 || budget.unavailable().stream().anyMatch(slot -> !own.contains(slot.number()));
        return otherIsDown && disrupted + slots > budget.remaining();
    }

    private int slotsDisruptedBy(Stop stop) {
        // A member whose task is stopping already has not left yet, so it takes a turn too.
        Predicate<Task> counts = StopRules.of(stop.cause()).limit() == StopRules.Limit.TURNS_OF_MEMBERS
                ? task -> new Members(state, service).isUp(slotOf(state, task))
                : this::serves;
        return hasTakenOver(stop)
                ? 0
                : (int) stop.tasks().stream().filter(counts).map(Task::getSlot).distinct().count();
    }

    private boolean hasTakenOver(Stop stop) {
        return stop.successor().filter(next -> TaskStates.isAvailable(next)
                || (TaskStates.isRunning(next) && stop.tasks().stream().noneMatch(this::serves))).isPresent();
    }

    private boolean serves(Task task) {
        return TaskStates.isAvailable(task) && EffectiveTaskState.fillsSlot(state, task);
    }

    private boolean leavesItsNode(Stop stop) {
        return service.hasGlobal() && stop.removesSlot();
    }

    private boolean isPrepared(Task successor, Stop stop) {
        return !TaskStates.isBefore(successor.getStatus().getState(), TaskState.TASK_STATE_READY)
                || (stop.cause() == StopCause.STOP_CAUSE_DRAIN
                        && stop.tasks().stream().anyMatch(old -> waitsForDrainedNode(state, successor, old)));
    }

    /** True if the successor's data is on the drained node, so that it cannot be prepared until the node is active again. */
    public static boolean waitsForDrainedNode(ClusterState state, Task successor, Task old) {
        return EffectiveTaskState.isUnassigned(successor)
                && new DataLocator(state).allowedNodes(successor).isOnly(old.getNodeId())
                && state.node(old.getNodeId()).filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                        .isPresent();
    }

    private static Slot slotOf(ClusterState state, Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }
}
