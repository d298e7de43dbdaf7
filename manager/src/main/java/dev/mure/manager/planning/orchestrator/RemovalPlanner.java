package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;

/**
 * Tears down a removed service: sets the desired state of its tasks to REMOVE and, once the last task is gone, deletes
 * the revisions, the rollout and the service. Unlike in SwarmKit, no task is deleted before it has terminated.
 */
final class RemovalPlanner implements Planner {

    private final int batchSize;

    RemovalPlanner(int batchSize) {
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.servicesIn(state)) {
            if (service.getRemoved()) {
                tearDown(state, service, plan);
            }
        }
        return plan.build();
    }

    private void tearDown(ClusterState state, Service service, Plan.Builder plan) {
        List<Task> tasks = state.tasksOfService(service.getId());
        List<Task> remaining = tasks.stream()
                .filter(task -> task.getDesired().getState() != TaskState.TASK_STATE_REMOVE)
                .toList();
        remaining.stream().limit(batchSize).forEach(
                task -> plan.stop(StopGate.atOnce(StopCause.STOP_CAUSE_REMOVAL, task, TaskState.TASK_STATE_REMOVE)));
        if (remaining.size() > batchSize) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
        if (tasks.isEmpty()) {
            state.rollout(service.getId()).ifPresent(rollout -> plan.removeRollout(service.getId()));
            for (Revision revision : state.revisionsOf(service.getId())) {
                plan.removeRevision(service.getId(), revision.getNumber());
            }
            plan.removeService(service.getId());
        }
    }
}
