package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.explain.RolloutViews;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.RolloutView;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;

/** Lists the rollouts that a request selects, ordered by service name. */
record RolloutQuery(ListRolloutsRequest request) {

    ResultPage<RolloutView> run(ClusterState state, long nowMillis) throws RejectedException {
        RolloutViews views = new RolloutViews(state, nowMillis);
        return ResultPage.of(services(state).stream().filter(service -> state.rollout(service.getId()).isPresent()),
                service -> PageCursor.of(service.getName(), service.getId()),
                service -> views.of(service, state.rollout(service.getId()).orElseThrow()),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    private List<Service> services(ClusterState state) throws RejectedException {
        if (request.getServicesCount() == 0) {
            return state.services().stream().filter(service -> !service.getRemoved()).toList();
        }
        List<Service> requested = new ArrayList<>();
        for (String reference : request.getServicesList()) {
            Service service = ObjectLookup.service(state, reference);
            if (state.rollout(service.getId()).isEmpty()) {
                throw new RejectedException(RejectedException.Kind.NOT_FOUND, "service " + service.getName()
                        + " has no rollout: nothing was replaced since it was created or last changed");
            }
            requested.add(service);
        }
        return requested.stream().distinct().toList();
    }
}
