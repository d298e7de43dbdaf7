package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;

/**
 * Copies the {@linkplain TaskPolicies policies} of a service's current revision into its others. An update does that
 * itself, but it takes several log entries if the revisions are large, and the last ones may be lost with the leader.
 */
public final class PolicyPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.servicesIn(state)) {
            state.currentRevision(service).filter(_ -> !service.getRemoved()).ifPresent(
                    current -> TaskPolicies.applyToRevisions(state, service, current.getTask()).forEach(plan::put));
        }
        return plan.build();
    }
}
