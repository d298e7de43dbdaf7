package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.control.ObjectLookup;
import dev.mure.manager.planning.explain.TaskCells;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists the tasks that match a request's filters, ordered by service, then slot, newest first. */
record TaskQuery(ListTasksRequest request) {

    ResultPage<TaskView> run(ClusterState state, long nowMillis) throws RejectedException {
        ServiceViews views = new ServiceViews(state);
        TaskCells cells = new TaskCells(state, nowMillis);
        return ResultPage.of(services(state).flatMap(service -> state.tasksOfService(service.id())
                .stream()
                .filter(task -> matches(state, task))
                .map(task -> new Listed(service.task(task), task))), Listed::place,
                listed -> withSpec(state, views.task(listed.task, cells.of(listed.task))),
                new ResultPage.Wanted(request.getPageSize(), request.getPageToken()));
    }

    private record Listed(PageCursor place, Task task) {}

    private TaskView withSpec(ClusterState state, TaskView view) {
        Task task = view.getTask();
        return request.getWithSpec()
                ? state.revision(task.getServiceId(), task.getRevision())
                        .map(revision -> view.toBuilder().setSpec(revision.getTask()).build())
                        .orElse(view)
                : view;
    }

    /**
     * Without a filter, includes services that are being removed, which still have tasks, and the empty service id,
     * which has the tasks that were unknown to the managers.
     */
    private Stream<PageCursor> services(ClusterState state) throws RejectedException {
        if (request.getServicesCount() == 0) {
            return Stream.concat(state.services().stream().map(TaskQuery::place), Stream.of(PageCursor.of("", "")));
        }
        List<Service> wanted = new ArrayList<>();
        for (String reference : request.getServicesList()) {
            wanted.add(ObjectLookup.service(state, reference));
        }
        return wanted.stream().distinct().map(TaskQuery::place);
    }

    private static PageCursor place(Service service) {
        return PageCursor.of(service.getName(), service.getId());
    }

    private boolean matches(ClusterState state, Task task) {
        return ServiceQuery.anyPrefix(request.getIdsList(), task.getId())
                && (request.getDesiredStatesCount() == 0
                        || request.getDesiredStatesList().contains(task.getDesired().getState()))
                && (request.getNodesCount() == 0 || request.getNodesList().contains(task.getNodeId())
                        || state.node(task.getNodeId()).map(Node::getName).filter(request.getNodesList()::contains)
                                .isPresent())
                && (request.getNamesCount() == 0
                        || ServiceQuery.anyPrefix(request.getNamesList(), TaskName.of(state, task)));
    }
}
