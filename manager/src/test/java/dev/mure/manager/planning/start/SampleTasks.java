package dev.mure.manager.planning.start;

import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/** Builds tasks for tests that bypass the planners. */
public final class SampleTasks {

    private SampleTasks() {}

    /** Builds a task that starts wherever it is placed. */
    public static Task.Builder running(IdSource ids, SlotId slot, long revision) {
        return NewTask.gated(ids, slot, revision, Optional.empty())
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING));
    }
}
