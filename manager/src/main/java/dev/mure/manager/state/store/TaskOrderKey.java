package dev.mure.manager.state.store;

import dev.mure.v1.Task;

/**
 * Where a task stands among its service's tasks: by slot, then by age, the oldest first. It carries the task itself, for those who
 * read all tasks of a service.
 *
 * @param task as it is now; has no part in the order
 */
record TaskOrderKey(int slot, long createdVersion, String taskId, Task task) implements Comparable<TaskOrderKey> {

    static TaskOrderKey of(Task task) {
        return new TaskOrderKey(task.getSlot(), task.getMeta().getCreatedVersion(), task.getId(), task);
    }

    /** Lies before every task of the slot. */
    static TaskOrderKey before(int slot) {
        return new TaskOrderKey(slot, Long.MIN_VALUE, "", Task.getDefaultInstance());
    }

    /** Lies behind every task of the slot. */
    static TaskOrderKey after(int slot) {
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
