package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;

/**
 * Removes the job of a one-off task once the task has ended or cannot run. The task's agent ends it when the client's
 * stream ends, or does not begin, so no manager has to outlive the client.
 */
final class OneOffPlanner implements Planner {
    private static final long START_TIMEOUT_MILLIS = 60_000;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service job : changed.affectedServicesIn(state)) {
            if (job.hasOneOff() && !job.getRemoved()) {
                reconcile(state, job, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private static void reconcile(ClusterState state, Service job, long nowMillis, Plan.Builder plan) {
        List<Task> tasks = state.tasksOfService(job.getId());
        if (tasks.size() == 1 && EffectiveTaskState.fillsSlot(state, tasks.getFirst())) {
            if (EffectiveTaskState.mayBeRunning(state, tasks.getFirst())) {
                return;
            }
            long deadline = job.getOneOff().getCreatedClockMillis() + START_TIMEOUT_MILLIS;
            if (nowMillis < deadline) {
                plan.wakeAt(TimerKey.service(job.getId()), deadline);
                return;
            }
        }
        plan.put(job.toBuilder().setRemoved(true).build());
    }
}
