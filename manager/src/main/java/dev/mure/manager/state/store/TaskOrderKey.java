package dev.mure.manager.state.store;

import dev.mure.v1.Task;

/**
 * Orders a service's tasks by slot, then by age, oldest first. Carries the task itself, for callers that read all tasks
 * of a service.
 *
 * @param task the current version of the task; not part of the order
 */
record TaskOrderKey(int slot, long createdVersion, String taskId, Task task) implements Comparable<TaskOrderKey> {

    static TaskOrderKey of(Task task) {
        return new TaskOrderKey(task.getSlot(), task.getMeta().getCreatedVersion(), task.getId(), task);
    }

    /** Returns a key that sorts before every task of the slot. */
    static TaskOrderKey lowerBound(int slot) {
        return new TaskOrderKey(slot, Long.MIN_VALUE, "", Task.getDefaultInstance());
    }

    /** Returns a key that sorts after every task of the slot. */
    static TaskOrderKey upperBound(int slot) {
        return new TaskOrderKey(slot, Long.MAX_VALUE, "", Task.getDefaultInstance());
    }

    @Override
    public int compareTo(TaskOrderKey other) {
        if (slot != other.slot) {
            return Integer.compare(slot, other.slot);
        }
        return createdVersion != other.createdVersion
                ? Long.compare(createdVersion, other.createdVersion)
                : taskId.compareTo(other.taskId);
    }
}
