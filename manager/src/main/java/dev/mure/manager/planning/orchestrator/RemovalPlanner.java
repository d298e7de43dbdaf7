package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;

/**
 * Tears down a removed service: sets the desired state of its tasks to REMOVE and, once the last task is gone, deletes
 * the revisions, the rollout and the service. Unlike in SwarmKit, no task is deleted before it has terminated.
 */
final class RemovalPlanner implements Planner {

    private final int mostAtOnce;

    RemovalPlanner(int mostAtOnce) {
        this.mostAtOnce = mostAtOnce;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        for (Service service : changed.servicesIn(state)) {
            if (service.getRemoved()) {
                takeApart(state, service, plan);
            }
        }
        return plan.build();
    }

    private void takeApart(ClusterState state, Service service, Plan.Draft plan) {
        List<Task> tasks = state.tasksOfService(service.getId());
        List<Task> left = tasks.stream()
                .filter(task -> task.getDesired().getState() != TaskState.TASK_STATE_REMOVE)
                .toList();
        left.stream().limit(mostAtOnce).forEach(task -> plan.desire(task, TaskState.TASK_STATE_REMOVE));
        if (left.size() > mostAtOnce) {
            plan.goOn(TimerKey.service(service.getId()));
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
