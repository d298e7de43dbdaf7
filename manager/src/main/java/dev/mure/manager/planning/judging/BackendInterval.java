package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Attributes the requests to a backend's {@link Fronts} since a state time. No node sees which revision of the backend
 * has served a request, so the tasks that were running decide.
 */
record BackendInterval(ClusterState state, Service service, Rollout rollout, long sinceMillis) {

    /** Returns the name of a front, or of another of its dependencies, that had no healthy task. */
    Optional<String> outage() {
        return Fronts.others(state, rollout).reversed().stream().filter(this::wasDown).findFirst()
                .map(Service::getName);
    }

    /** Returns the requests as the old revision's until a new task runs, and then as the new one's. */
    Optional<IntervalCounter.Interval> attribute(IntervalCounter.Interval ofFronts) {
        if (isAmbiguous()) {
            return Optional.empty();
        }
        return Optional.of(precedesNewTasks()
                ? new IntervalCounter.Interval(RequestCounts.getDefaultInstance(), ofFronts.ofNew())
                : ofFronts);
    }

    /** True if errors say nothing about either revision. */
    boolean isAmbiguous() {
        if (wasDown(service) || wasStarting() || yieldsToServer()) {
            return true;
        }
        if (precedesNewTasks()) {
            // Requests that a stopping task drops must not pass for an outage, which would excuse the new revision.
            return tasks(false).anyMatch(task -> !TaskStates.isDesired(task) && hasRun(task));
        }
        // A fix does not answer for the tasks that it has yet to replace.
        return tasks(false).anyMatch(task -> hasRun(task) && (BaselineRule.failedBefore(rollout.getWatch())
                || Fronts.goodRevision(state, service, task.getRevision()).isEmpty()));
    }

    /** True if a new task did not listen yet, of this service or of another server that the deployment updates. */
    boolean wasStarting() {
        return startEndMillis(service) > sinceMillis
                || Fronts.others(state, rollout).stream().anyMatch(other -> startEndMillis(other) > sinceMillis
                        && hasListened(other) && Deployments.alsoUpdates(state, service, other));
    }

    /** Returns when the backend's last new task began to listen, or must have; 0 if none was waited for. */
    long startEndMillis(Service backend) {
        long deadline = RolloutStates.startDeadlineMillis(backend.getUpdate());
        long end = 0;
        for (Task task : state.tasksOfService(backend.getId())) {
            ContainerStatus container = task.getStatus().getContainer();
            long delay = container.getNotListening() ? deadline : Math.min(deadline, container.getListenDelayMillis());
            if (task.getRevision() == backend.getRevision() && delay > 0 && hasRun(task)) {
                end = Math.max(end, task.getStatus().getRunningClockMillis() + delay);
            }
        }
        return end == 0 || backend.hasJob() || isWorker(backend) ? 0 : end;
    }

    private boolean hasListened(Service backend) {
        return state.tasksOfService(backend.getId()).stream().map(Task::getStatus)
                .anyMatch(status -> status.getRunningClockMillis() > 0 && !status.getContainer().getNotListening());
    }

    /** A worker is the less likely cause of errors, so the watch of a server that is updated with it decides first. */
    private boolean yieldsToServer() {
        return isWorker(service) && Fronts.others(state, rollout).stream().anyMatch(other -> !isWorker(other)
                && Deployments.alsoUpdates(state, service, other)
                && state.rollout(other.getId()).filter(watched -> TrafficWatches.isOpen(other, watched)).isPresent());
    }

    /** True if the service is not expected to listen, because its good releases never did. */
    private boolean isWorker(Service backend) {
        List<Task> tasks = state.tasksOfService(backend.getId());
        return tasks.stream().noneMatch(task -> task.getStatus().getContainer().getListenDelayMillis() > 0)
                && tasks.stream().anyMatch(task -> task.getStatus().getContainer().getNotListening()
                        && task.getRevision() != backend.getRevision()
                        && Fronts.goodRevision(state, backend, task.getRevision()).isPresent());
    }

    boolean precedesNewTasks() {
        return tasks(true).noneMatch(task -> task.getStatus().getRunningClockMillis() > 0);
    }

    /** A task that is stopping still runs, but has left the routes. */
    private boolean wasDown(Service other) {
        List<Task> running = state.tasksOfService(other.getId()).stream().filter(TaskStates::isRunning).toList();
        return Dependencies.wasDownSince(state, other, sinceMillis)
                || (!other.hasJob() && !running.isEmpty() && running.stream().noneMatch(TaskStates::isDesired));
    }

    private boolean hasRun(Task task) {
        return EffectiveTaskState.isRunning(state, task)
                || (task.getStatus().getRunningClockMillis() > 0 && task.getStatus().getClockMillis() > sinceMillis);
    }

    private Stream<Task> tasks(boolean ofNewRevision) {
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> (task.getRevision() == rollout.getToRevision()) == ofNewRevision);
    }
}
