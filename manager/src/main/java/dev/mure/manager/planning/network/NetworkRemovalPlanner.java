package dev.mure.manager.planning.network;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Deletes a removed network once its last task has stopped. */
public final class NetworkRemovalPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        if (changed.services().isEmpty() && changed.objects().isEmpty()
                && changed.affectedServicesIn(state).stream().noneMatch(Service::getRemoved)) {
            return Plan.EMPTY;
        }
        Set<String> unused = state.objects(KindCase.NETWORK).stream()
                .filter(NamedObject::getSuperseded)
                .map(NamedObject::getId)
                .collect(Collectors.toCollection(TreeSet::new));
        if (unused.isEmpty()) {
            return Plan.EMPTY;
        }
        state.services().forEach(service -> unused.removeAll(TaskNetworks.of(state, service)));
        Plan.Builder plan = new Plan.Builder();
        unused.forEach(plan::removeObject);
        return plan.build();
    }
}
