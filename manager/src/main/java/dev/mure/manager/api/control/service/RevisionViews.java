package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionView;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Builds the API views of a service's revisions, newest first. */
final class RevisionViews {

    private RevisionViews() {}

    static ResultPage<RevisionView> of(ClusterState state, Service service, ResultPage.PageRequest page)
            throws RejectedException {
        Optional<Long> target = Rollback.manualTarget(state, service).map(Revision::getNumber);
        Map<Long, Long> running = state.tasksOfService(service.getId())
                .stream()
                .filter(task -> EffectiveTaskState.isRunning(state, task))
                .collect(Collectors.groupingBy(Task::getRevision, Collectors.counting()));
        return ResultPage.of(state.revisionsOf(service.getId()).stream(),
                revision -> new PageCursor(service.getName(), service.getId(), 0, revision.getNumber(), ""),
                revision -> viewWithChanges(state, revision)
                        .setRevision(revision.toBuilder().clearSentFields())
                        .setRelease(Releases.of(state, revision))
                        .setCurrent(revision.getNumber() == service.getRevision())
                        .setRollbackTarget(target.filter(number -> number == revision.getNumber()).isPresent())
                        .setRunningTasks(Math.toIntExact(running.getOrDefault(revision.getNumber(), 0L)))
                        .build(),
                page);
    }

    private static RevisionView.Builder viewWithChanges(ClusterState state, Revision revision) {
        RevisionView.Builder view = RevisionView.newBuilder();
        state.revisionsOf(revision.getServiceId())
                .stream()
                .filter(other -> other.getNumber() < revision.getNumber())
                .reduce((older, newer) -> newer)
                .ifPresent(previous -> view.setPrevious(previous.getNumber())
                        .addAllChanges(UpdateDifferences.between(state, previous, revision)));
        return view;
    }
}
