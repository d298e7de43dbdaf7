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

/** Lists the services that match a request's filters. */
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

    /** True if the string starts with one of the prefixes, or if there are no prefixes. */
    public static boolean anyPrefix(List<String> prefixes, String text) {
        return prefixes.isEmpty() || prefixes.stream().anyMatch(text::startsWith);
    }
}
