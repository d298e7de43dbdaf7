package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/**
 * Orphans a task that was lost before it was allowed to start on exclusive shared storage. Once it is asked to stop,
 * nothing would show that it has never run, and the {@link WriterFence} would wait for its node.
 */
public final class UnstartedWriterPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Task task : changed.tasksIn(state)) {
            if (task.getDesired().getState() == TaskState.TASK_STATE_READY && EffectiveTaskState.isLost(state, task)
                    && task.getOnlyNodeId().isEmpty() && MountClasses.exclusive(state, task).stream()
                            .anyMatch(mount -> MountedData.of(state, task, mount, task.getNodeId())
                                    .isOnSharedStorage())) {
                plan.orphan(task, "the task's node is down");
            }
        }
        return plan.build();
    }
}
