package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.operations.service.ServiceViews;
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
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    private boolean matches(Service service) {
        return matchesAnyPrefix(request.getIdsList(), service.getId())
                && matchesAnyPrefix(request.getNamesList(), service.getName())
                && hasAllLabels(service.getLabelsList(), request.getLabelsList());
    }

    static boolean hasAllLabels(List<Label> labels, List<String> filters) {
        return filters.stream().allMatch(filter -> labels.stream().anyMatch(
                label -> filter.equals(label.getKey()) || filter.equals(label.getKey() + '=' + label.getValue())));
    }

    /** True if the string starts with one of the prefixes, or if there are no prefixes. */
    public static boolean matchesAnyPrefix(List<String> prefixes, String value) {
        return prefixes.isEmpty() || prefixes.stream().anyMatch(value::startsWith);
    }
}
