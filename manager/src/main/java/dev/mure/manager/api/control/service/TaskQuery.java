package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.progress.TaskCells;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailedTask;
import dev.mure.v1.Label;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists the tasks that match a request's filters, ordered by service, then slot, newest first. */
record TaskQuery(ListTasksRequest request) {

    ResultPage<TaskView> run(ClusterState state, long nowMillis) throws RejectedException {
        ServiceViews views = new ServiceViews(state);
        TaskCells cells = new TaskCells(state, nowMillis);
        return ResultPage.of(serviceCursors(state).flatMap(service -> tasksOf(state, service, nowMillis))
                .filter(positioned -> matches(state, positioned.task)), PositionedTask::cursor,
                positioned -> positioned.retained.map(failed -> retainedView(state, failed))
                        .orElseGet(() -> withRevision(state, views.task(positioned.task, cells.of(positioned.task)))),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    /**
     * @param retained present if the task has left the task history
     */
    private record PositionedTask(PageCursor cursor, Task task, Optional<FailedTask> retained) {}

    private Stream<PositionedTask> tasksOf(ClusterState state, PageCursor service, long nowMillis) {
        Stream<PositionedTask> tasks = state.tasksOfService(service.id()).stream()
                .map(task -> new PositionedTask(service.forTask(task), task, Optional.empty()));
        if (!request.getWithRetainedFailures()) {
            return tasks;
        }
        return Stream.concat(tasks, TaskFailures.retained(state, service.id(), nowMillis).stream()
                .map(failed -> new PositionedTask(service.forTask(failed.getTask()), failed.getTask(),
                        Optional.of(failed))));
    }

    private static TaskView retainedView(ClusterState state, FailedTask failed) {
        Task task = failed.getTask();
        TaskView.Builder view = TaskView.newBuilder()
                .setTask(task)
                .setImage(failed.getImage())
                .setServiceName(state.service(task.getServiceId()).map(Service::getName).orElse(""))
                .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse(""))
                .setGlobal(!task.getOnlyNodeId().isEmpty());
        state.revision(task.getServiceId(), task.getRevision())
                .ifPresent(revision -> view.setRelease(Releases.of(state, revision)));
        return view.build();
    }

    private TaskView withRevision(ClusterState state, TaskView view) {
        Optional<Revision> revision = state.revision(view.getTask().getServiceId(), view.getTask().getRevision());
        if (revision.isEmpty()) {
            return view;
        }
        TaskView withRelease = view.toBuilder().setRelease(Releases.of(state, revision.get())).build();
        return request.getWithSpec() ? withSpec(withRelease, revision.get()) : withRelease;
    }

    private TaskView withSpec(TaskView view, Revision revision) {
        TaskView.Builder builder = view.toBuilder().setSpec(revision.getTask());
        if (request.getForDocker()) {
            builder.addAllSentFields(revision.getSentFieldsList()).setImageDigest(PushedImages.digest(revision));
        }
        return builder.build();
    }

    /**
     * Without a filter, includes services that are being removed, which still have tasks, and the empty service id,
     * which has the tasks that were unknown to the managers.
     */
    private Stream<PageCursor> serviceCursors(ClusterState state) throws RejectedException {
        if (request.getServicesCount() == 0) {
            return Stream.concat(state.services().stream().map(TaskQuery::cursor), Stream.of(PageCursor.of("", "")));
        }
        List<Service> requested = new ArrayList<>();
        for (String reference : request.getServicesList()) {
            requested.add(ObjectLookup.service(state, reference));
        }
        return requested.stream().distinct().map(TaskQuery::cursor);
    }

    private static PageCursor cursor(Service service) {
        return PageCursor.of(service.getName(), service.getId());
    }

    private boolean matches(ClusterState state, Task task) {
        return ServiceQuery.matchesAnyPrefix(request.getIdsList(), task.getId())
                && (request.getDesiredStatesCount() == 0
                        || request.getDesiredStatesList().contains(task.getDesired().getState()))
                && (request.getNodesCount() == 0 || request.getNodesList().contains(task.getNodeId())
                        || state.node(task.getNodeId()).map(Node::getName).filter(request.getNodesList()::contains)
                                .isPresent())
                && (request.getNamesCount() == 0
                        || ServiceQuery.matchesAnyPrefix(request.getNamesList(), TaskName.of(state, task)))
                && (request.getLabelsCount() == 0
                        || ServiceQuery.hasAllLabels(labels(state, task), request.getLabelsList()));
    }

    /** If the service has been removed, the container's labels still identify the task's stack. */
    private static List<Label> labels(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(service -> !service.getRemoved()).map(Service::getLabelsList)
                .or(() -> state.revision(task.getServiceId(), task.getRevision())
                        .map(revision -> revision.getTask().getContainer().getLabelsList()))
                .orElse(List.of());
    }
}
