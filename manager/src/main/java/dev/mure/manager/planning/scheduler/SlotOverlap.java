package dev.mure.manager.planning.scheduler;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    static boolean sideBySide(ClusterState state, String serviceId, int slot) {
        return state.rollout(serviceId).map(rollout -> order(rollout, slot)).filter(SlotOverlap::overlaps).isPresent();
    }

    /** True if the task starts only after the running tasks of its slot have terminated. */
    private static boolean waits(ClusterState state, Task task) {
        return switch (task.getDesired().getState()) {
            case TASK_STATE_READY -> true;
            case TASK_STATE_RUNNING -> state.task(task.getDesired().getStartAfterStopOf())
                    .filter(before -> !TaskStates.ended(before))
                    .isPresent();
            default -> false;
        };
    }

    /**
     * True if the task was asked to stop before it was observed starting. Its agent may have started it before
     * receiving the stop, so its resources are not free, but no other task can rely on taking them over.
     */
    private static boolean stoppedUnseen(Task task) {
        return !TaskStates.wanted(task)
                && TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
    }

    /**
     * Returns, by node, the resources that a new task takes over from other tasks of its slot because they never run
     * concurrently. A task that waits for them gets everything that they hold; a task that starts immediately gets only
     * what they have reserved for later.
     */
    public static Map<String, ResourceDemand> takenOverBy(ClusterState state, Task task) {
        Map<String, List<Task>> others = state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> TaskStates.occupies(other) && !other.getId().equals(task.getId()))
                .collect(Collectors.groupingBy(Task::getNodeId));
        if (others.isEmpty() || sideBySide(state, task.getServiceId(), task.getSlot())) {
            return Map.of();
        }
        Map<String, ResourceDemand> takenOver = new HashMap<>();
        others.forEach((node, there) -> {
            takenOver.put(node, waits(state, task) ? heldForCertain(state, there) : heldForLater(state, there));
        });
        return takenOver;
    }

    /** Returns the peak demand of tasks of one slot on one node, if they run sequentially. */
    static ResourceDemand atOnce(ClusterState state, List<Task> tasks) {
        return atOnce(state, tasks, task -> waits(state, task));
    }

    private static ResourceDemand heldForCertain(ClusterState state, List<Task> tasks) {
        return atOnce(state, tasks, task -> waits(state, task) || stoppedUnseen(task));
    }

    private static ResourceDemand heldForLater(ClusterState state, List<Task> tasks) {
        return atOnce(state, tasks).minus(together(state, tasks, task -> !waits(state, task)));
    }

    private static ResourceDemand atOnce(ClusterState state, List<Task> tasks, Predicate<Task> waiting) {
        return tasks.stream()
                .filter(waiting)
                .map(state::demandOf)
                .reduce(together(state, tasks, waiting.negate()), ResourceDemand::max);
    }

    private static ResourceDemand together(ClusterState state, List<Task> tasks, Predicate<Task> which) {
        return tasks.stream().filter(which).map(state::demandOf).reduce(ResourceDemand.NONE, ResourceDemand::plus);
    }

    private static Order order(Rollout rollout, int slot) {
        return progressOf(rollout.getSlotsList(), slot).map(SlotProgress::getOrder)
                .filter(order -> order != Order.ORDER_UNSPECIFIED)
                .orElse(rollout.getPolicy().getOrder());
    }

    private static boolean overlaps(Order order) {
        return order == Order.START_FIRST || order == Order.AUTO;
    }

    /** Uses binary search, because the entries are sorted by slot and may number thousands. */
    private static Optional<SlotProgress> progressOf(List<SlotProgress> slots, int slot) {
        int low = 0;
        int high = slots.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            SlotProgress found = slots.get(middle);
            if (found.getSlot() == slot) {
                return Optional.of(found);
            } else if (found.getSlot() < slot) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Optional.empty();
    }
}
