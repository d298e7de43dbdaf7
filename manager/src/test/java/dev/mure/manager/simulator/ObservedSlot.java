package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The tasks that {@code service ps} lists for one replica, oldest first. */
record ObservedSlot(Id id, List<Task> tasks) {
    record Id(String serviceId, int number) {}

    static ObservedSlot of(ClusterState state, String serviceId, int number) {
        return new ObservedSlot(new Id(serviceId, number), state.tasksOfSlot(serviceId, number));
    }

    static List<ObservedSlot> existingOf(ClusterState state, String serviceId) {
        return state.tasksOfService(serviceId).stream().filter(ObservedSlot::isKept).map(Task::getSlot).distinct()
                .map(number -> of(state, serviceId, number)).toList();
    }

    int number() {
        return id.number();
    }

    /** False once the slot has been scaled away. */
    boolean exists() {
        return tasks.stream().anyMatch(ObservedSlot::isKept);
    }

    List<Task> desiredTasks() {
        return tasks.stream().filter(TaskStates::isDesired).toList();
    }

    List<Task> otherTasks(Task task) {
        return tasks.stream().filter(other -> !other.getId().equals(task.getId())).toList();
    }

    /** Returns the node of a global service's slot; empty for any other. */
    String pinnedNodeId() {
        return tasks.getLast().getOnlyNodeId();
    }

    boolean isAvailable(ClusterState state) {
        return tasks.stream().anyMatch(task -> ObservedTasks.isAvailable(state, task));
    }

    /** True if a node that is up has one of the slot's tasks, or has yet to restart it. */
    boolean hasNode(ClusterState state) {
        return tasks.stream().filter(task -> TaskStates.isDesired(task) || !TaskStates.isTerminal(task))
                .flatMap(task -> state.node(task.getNodeId()).stream())
                .anyMatch(node -> node.getState() != NodeState.NODE_STATE_DOWN);
    }

    /** True if the slot has no node, and its waiting task may fit on none. */
    boolean findsNoNode(ClusterState state) {
        return !hasNode(state) && tasks.stream()
                .anyMatch(task -> ObservedTasks.isUnschedulable(state, task) || waitsForDirectory(state, task));
    }

    /** True if the scheduler's last attempt found no node, although there may be room by now. */
    boolean foundNoNode(ClusterState state) {
        return findsNoNode(state) || (!hasNode(state) && desiredTasks().stream()
                .anyMatch(task -> ObservedTasks.isUnassigned(task) && !task.getStatus().getError().isEmpty()));
    }

    /** Whether replicas stay with a directory depends on what the agents have found in it. */
    private static boolean waitsForDirectory(ClusterState state, Task task) {
        return TaskStates.isDesired(task) && ObservedTasks.isUnassigned(task) && !task.getStatus().getError().isEmpty()
                && state.nodes().stream().anyMatch(node -> !ObservedTasks.acceptsTasks(state, node.getId())
                        && ObservedVolumes.hasDirectoryOn(state, task, node.getId()));
    }

    /** Returns the task that was given up last, for a slot without desired tasks. */
    Optional<Task> lastDesired() {
        return tasks.reversed().stream().filter(ObservedSlot::isKept)
                .max(Comparator.comparingLong(task -> task.getDesired().getVersion()));
    }

    private static boolean isKept(Task task) {
        return task.getDesired().getState() != TaskState.TASK_STATE_REMOVE;
    }
}
