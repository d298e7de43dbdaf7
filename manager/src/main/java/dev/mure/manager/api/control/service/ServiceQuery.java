package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Label;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceView;
import java.util.List;

/** Which services a client wants to see. */
public record ServiceQuery(ListServicesRequest request) {

    ResultPage<ServiceView> run(ClusterState state) throws RejectedException {
        ServiceViews views = new ServiceViews(state);
        return ResultPage.of(state.services().stream().filter(service -> !service.getRemoved() && matches(service)),
                service -> PageCursor.of(service.getName(), service.getId()),
                service -> request.getForDocker()
                        ? views.forDocker(service, views.service(service))
                        : views.service(service),
                new ResultPage.Wanted(request.getPageSize(), request.getPageToken()));
    }

    private boolean matches(Service service) {
        return anyPrefix(request.getIdsList(), service.getId())
                && anyPrefix(request.getNamesList(), service.getName())
                && request.getLabelsList().stream().allMatch(wanted -> hasLabel(service.getLabelsList(), wanted));
    }

    private static boolean hasLabel(List<Label> labels, String wanted) {
        return labels.stream().anyMatch(label -> wanted.equals(label.getKey())
                || wanted.equals(label.getKey() + '=' + label.getValue()));
    }

    /** Whether one of the prefixes fits; none at all fit everything. */
    public static boolean anyPrefix(List<String> prefixes, String text) {
        return prefixes.isEmpty() || prefixes.stream().anyMatch(text::startsWith);
    }
}
