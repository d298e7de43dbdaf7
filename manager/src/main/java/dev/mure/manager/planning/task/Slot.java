package dev.mure.manager.planning.task;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.SlotIndex;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * One slot of a service with all its tasks, current and past.
 *
 * <p>A slot exists while it holds a task whose desired state is not REMOVE. That includes a slot whose task has
 * terminated permanently, such as a completed task that its policy does not restart: such a slot is not refilled, but
 * it takes part in updates.
 *
 * @param tasks the slot's tasks, oldest first
 */
public record Slot(SlotId id, List<Task> tasks) {

    private static final Comparator<Task> REPRESENTATIVE_ORDER = Comparator.<Task, Boolean>comparing(Slot::isLive)
            .thenComparingInt(task -> isLive(task) ? task.getDesired().getState().getNumber() : 0)
            .thenComparingLong(task -> task.getMeta().getCreatedVersion());

    public Slot {
        tasks = List.copyOf(tasks);
    }

    public static Slot of(ClusterState state, SlotId id) {
        return new Slot(id, state.tasksOfSlot(id.serviceId(), id.number()));
    }

    /** Returns all slots of a service that have at least one task, sorted by number. */
    public static List<Slot> allOf(ClusterState state, String serviceId) {
        return group(serviceId, state.tasksOfService(serviceId));
    }

    private static List<Slot> group(String serviceId, List<Task> tasks) {
        List<Slot> slots = new ArrayList<>();
        List<Task> slotTasks = new ArrayList<>();
        for (Task task : tasks) {
            if (!slotTasks.isEmpty() && slotTasks.getFirst().getSlot() != task.getSlot()) {
                slots.add(of(serviceId, slotTasks));
                slotTasks.clear();
            }
            slotTasks.add(task);
        }
        if (!slotTasks.isEmpty()) {
            slots.add(of(serviceId, slotTasks));
        }
        return slots;
    }

    /** Returns the slots of a service that {@link #exists exist}, sorted by number. */
    public static List<Slot> existingOf(ClusterState state, String serviceId) {
        return allOf(state, serviceId).stream().filter(Slot::exists).toList();
    }

    /** Returns those of the given slots that exist. */
    static List<Slot> existingOf(ClusterState state, String serviceId, SortedSet<Integer> numbers) {
        return group(serviceId, state.tasksOfSlots(serviceId, numbers)).stream().filter(Slot::exists).toList();
    }

    /** Returns the number of a service's slots that exist, without visiting the steady ones. */
    public static int count(ClusterState state, String serviceId) {
        SlotIndex index = state.slotIndex(serviceId);
        return index.steadyCount() + existingOf(state, serviceId, index.unsteady()).size();
    }

    private static Slot of(String serviceId, List<Task> tasks) {
        return new Slot(new SlotId(serviceId, tasks.getFirst().getSlot()), tasks);
    }

    public int number() {
        return id.number();
    }

    /** True if the slot holds a task whose desired state is not REMOVE. */
    public boolean exists() {
        for (Task task : tasks) {
            if (isRetained(task)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the tasks whose desired state is READY or RUNNING. Terminated tasks are included until the restart policy
     * has handled them.
     */
    public List<Task> desiredTasks() {
        List<Task> desired = new ArrayList<>(2);
        for (Task task : tasks) {
            if (TaskStates.isDesired(task)) {
                desired.add(task);
            }
        }
        return desired;
    }

    /**
     * Returns the task that represents a slot without desired tasks: the task that was asked to stop last, or the newer
     * task on a tie. The choice must not depend on how tasks terminated, because that may be reported much later. Empty
     * if the slot does not exist.
     */
    public Optional<Task> lastDesired() {
        return tasks.stream()
                .filter(Slot::isRetained)
                .reduce((older,
                        newer) -> newer.getDesired().getVersion() >= older.getDesired().getVersion() ? newer : older);
    }

    /**
     * Returns the task that is shown to users for this slot: the live task with the most advanced desired state,
     * otherwise the newest task. Empty if the slot does not exist.
     */
    public Optional<Task> representative() {
        return tasks.stream()
                .filter(Slot::isRetained)
                .reduce((older, newer) -> REPRESENTATIVE_ORDER.compare(older, newer) > 0 ? older : newer);
    }

    private static boolean isLive(Task task) {
        return TaskStates.isDesired(task) && !TaskStates.isTerminal(task);
    }

    /** True if, as far as the state shows, no task that is no longer desired is still stopping. */
    public boolean hasNoStoppingTasks(ClusterState state) {
        return tasks.stream().filter(task -> !TaskStates.isDesired(task))
                .allMatch(task -> EffectiveTaskState.isReleased(state, task));
    }

    /** Returns the slot's tasks except the given one. */
    public List<Task> otherTasks(Task task) {
        return tasks.stream().filter(other -> !other.getId().equals(task.getId())).toList();
    }

    /** Returns the newest task that was meant to replace the given one, but terminated on its own. */
    public Optional<Task> lastFailedSuccessor(Task old) {
        return tasks.stream()
                .filter(task -> task.getPredecessorId().equals(old.getId()) && TaskStates.isTerminal(task)
                        && task.getStatus().getState() != TaskState.TASK_STATE_SHUTDOWN)
                .reduce((older, newer) -> newer);
    }

    private static boolean isRetained(Task task) {
        return task.getDesired().getState() != TaskState.TASK_STATE_REMOVE;
    }
}
