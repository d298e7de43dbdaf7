package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.task.Slot;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/**
 * A request to the {@link StopGate}, for tasks of one service that stop together.
 *
 * @param removesSlot true if the tasks' slot ends with them
 * @param successor the task that takes their slot over
 */
public record Stop(StopCause cause, List<Task> tasks, boolean removesSlot, Optional<Task> successor) {

    public Stop {
        tasks = List.copyOf(tasks);
    }

    public static Stop ofTasks(StopCause cause, List<Task> tasks, Optional<Task> successor) {
        return new Stop(cause, tasks, false, successor);
    }

    public static Stop ofSlot(StopCause cause, Slot slot) {
        return new Stop(cause, slot.tasks().stream()
                .filter(task -> task.getDesired().getState() != TaskState.TASK_STATE_REMOVE).toList(), true,
                Optional.empty());
    }
}
