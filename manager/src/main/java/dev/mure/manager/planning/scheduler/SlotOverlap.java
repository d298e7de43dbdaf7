package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Determines whether the tasks of a slot overlap, and which resources they share. With stop-first, which applies unless
 * a rollout specifies otherwise, a task starts after its predecessor has terminated, and on the same node takes over
 * the predecessor's reservations and ports. With start-first, both tasks run concurrently.
 */
public final class SlotOverlap {

    private SlotOverlap() {}

    /**
     * True if tasks of the slot may run concurrently. Until the rollout has chosen an order for the slot, its policy
     * applies. AUTO may still become start-first, so no placement may rule that out until then.
     */
    static boolean mayOverlap(ClusterState state, String serviceId, int slot) {
        return state.rollout(serviceId).map(rollout -> order(rollout, slot)).filter(SlotOverlap::mayStartFirst)
                .isPresent();
    }

    /** True if the task starts only after the running tasks of its slot have terminated. */
    private static boolean waitsForPredecessor(ClusterState state, Task task) {
        return switch (task.getDesired().getState()) {
            case TASK_STATE_READY -> true;
            case TASK_STATE_RUNNING -> state.task(task.getDesired().getStartAfterStopOf())
                    .filter(predecessor -> !TaskStates.isTerminal(predecessor))
                    .isPresent();
            default -> false;
        };
    }

    /**
     * True if the task was asked to stop before it was observed starting. Its agent may have started it before
     * receiving the stop, so its resources are not free, but no other task can rely on taking them over.
     */
    private static boolean isStoppedBeforeObservedStart(Task task) {
        return !TaskStates.isDesired(task)
                && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
    }

    /**
     * Returns, by node, the resources that a new task takes over from other tasks of its slot because they never run
     * concurrently. A task that waits for them gets everything that they hold; a task that starts immediately gets only
     * what they have reserved for later.
     */
    public static Map<String, ResourceDemand> takenOverBy(ClusterState state, Task task) {
        Map<String, List<Task>> others = state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> TaskStates.occupiesNode(other) && !other.getId().equals(task.getId()))
                .collect(Collectors.groupingBy(Task::getNodeId));
        if (others.isEmpty()
                || (mayOverlap(state, task.getServiceId(), task.getSlot()) && !isForRestart(state, task))) {
            return Map.of();
        }
        Map<String, ResourceDemand> takenOver = new HashMap<>();
        others.forEach((node, tasksOnNode) -> {
            takenOver.put(node,
                    waitsForPredecessor(state, task)
                            ? certainlyHeld(state, tasksOnNode)
                            : reservedForLater(state, tasksOnNode));
        });
        return Collections.unmodifiableMap(takenOver);
    }

    /** The order of a slot's restart is settled when its new task is created, whatever the last rollout chose. */
    private static boolean isForRestart(ClusterState state, Task task) {
        return state.task(task.getPredecessorId())
                .filter(old -> old.getRestartRequested() && state.rollout(old.getServiceId())
                        .filter(RolloutStates::isInProgress).isEmpty())
                .isPresent();
    }

    /** Returns the peak demand of tasks of one slot on one node, if they run sequentially. */
    static ResourceDemand peakDemand(ClusterState state, List<Task> tasks) {
        return peakDemand(state, tasks, task -> waitsForPredecessor(state, task));
    }

    private static ResourceDemand certainlyHeld(ClusterState state, List<Task> tasks) {
        return peakDemand(state, tasks, task -> waitsForPredecessor(state, task) || isStoppedBeforeObservedStart(task));
    }

    private static ResourceDemand reservedForLater(ClusterState state, List<Task> tasks) {
        return peakDemand(state, tasks).minus(totalDemand(state, tasks, task -> !waitsForPredecessor(state, task)));
    }

    private static ResourceDemand peakDemand(ClusterState state, List<Task> tasks, Predicate<Task> waiting) {
        return tasks.stream()
                .filter(waiting)
                .map(state::demandOf)
                .reduce(totalDemand(state, tasks, waiting.negate()), ResourceDemand::max);
    }

    private static ResourceDemand totalDemand(ClusterState state, List<Task> tasks, Predicate<Task> filter) {
        return tasks.stream().filter(filter).map(state::demandOf).reduce(ResourceDemand.NONE, ResourceDemand::plus);
    }

    private static Order order(Rollout rollout, int slot) {
        return RolloutStates.progressOf(rollout, slot).map(SlotProgress::getOrder)
                .filter(order -> order != Order.ORDER_UNSPECIFIED)
                .orElse(rollout.getPolicy().getOrder());
    }

    private static boolean mayStartFirst(Order order) {
        return order == Order.START_FIRST || order == Order.AUTO;
    }
}
