package dev.mure.manager.planning;

import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;

/**
 * Permits a plan to stop a task that may be running. Only the {@code StopGate} creates one, which an architecture test
 * enforces.
 *
 * @param state SHUTDOWN or REMOVE
 */
public record StopPermit(Task task, TaskState state, StopCause cause) {

    public Mutation toMutation() {
        // The cause of a removed slot is kept even if none of its tasks runs, for the disruption budget.
        boolean hasCause = state == TaskState.TASK_STATE_REMOVE || TaskStates.mayRun(task);
        return Mutation.newBuilder().setSetDesiredState(SetDesiredState.newBuilder().setTaskId(task.getId())
                .setState(state).setStopCause(hasCause ? cause : StopCause.STOP_CAUSE_UNSPECIFIED)).build();
    }
}
