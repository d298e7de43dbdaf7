package dev.mure.manager.api.streams;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailedTask;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.RolledBackService;
import dev.mure.v1.SavedLog;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The tasks whose logs a client has requested.
 *
 * @param serviceIds resolves the ids of their services
 * @param taskId a single task; if empty, all tasks of the services
 */
public record LogSelection(ReadLogsRequest request, Function<ClusterState, List<String>> serviceIds,
        Optional<String> taskId) {

    /** True if the request also reads the saved logs of tasks that have left the task history. */
    public static boolean isSearch(ReadLogsRequest request) {
        LogRange range = request.getRange();
        return (range.hasSince() && request.getWithRetainedFailures()) || range.hasUntil()
                || !range.getGrep().isEmpty() || request.getRevision() != 0 || request.hasRun() || request.hasContext();
    }

    boolean isSearch() {
        return isSearch(request);
    }

    /** Returns the selected tasks that the state knows, by id. */
    Map<String, Task> tasks(ClusterState state) {
        Map<String, Task> tasks = new LinkedHashMap<>();
        taskId.flatMap(state::task).ifPresent(task -> tasks.put(task.getId(), task));
        for (String serviceId : serviceIds.apply(state)) {
            if (taskId.isEmpty()) {
                state.tasksOfService(serviceId).forEach(task -> tasks.put(task.getId(), task));
            }
            // A search of a service finds them on the nodes.
            if (request.getWithRetainedFailures() && (taskId.isPresent() || !isSearch())) {
                TaskFailures.retained(state, serviceId, state.clockMillis()).stream()
                        .map(FailedTask::getTask)
                        .filter(task -> taskId.isEmpty() || taskId.get().equals(task.getId()))
                        .forEach(task -> tasks.put(task.getId(), task));
            }
        }
        tasks.values().removeIf(task -> request.getRevision() != 0 && task.getRevision() != request.getRevision());
        run(state, List.of()).ifPresent(run -> tasks.values().removeIf(task -> !run.includes(task)));
        tasks.keySet().removeIf(id -> !mayInclude(id));
        return tasks;
    }

    /** False for all tasks but that of a context. */
    boolean mayInclude(String id) {
        return !request.hasContext() || request.getContext().getTaskId().equals(id);
    }

    /** True if the nodes must be asked which logs they have saved, in addition to these {@link #tasks}. */
    boolean needsSavedLogs(Map<String, Task> tasks) {
        return isSearch() && taskId.isEmpty() && (!request.hasContext() || tasks.isEmpty());
    }

    /** Returns the filter for the requested run of a job, if there is one. */
    Optional<RunLogs> run(ClusterState state, Collection<SavedLog> saved) {
        return request.hasRun()
                ? serviceIds.apply(state).stream().flatMap(id -> state.service(id).stream()).findFirst()
                        .map(job -> new RunLogs(state, job, request.getRun(), saved))
                : Optional.empty();
    }

    /** Returns the time, by a manager's clock, before which no selected task of a service existed. */
    Optional<Timestamp> start(ClusterState state, String serviceId) {
        return request.hasRun()
                ? state.service(serviceId).flatMap(job -> RunLogs.find(job, request.getRun()))
                        .map(ScheduledRun::getStartedAt)
                : state.revision(serviceId, request.getRevision()).map(revision -> revision.getMeta().getCreatedAt());
    }

    /** Returns a notice for each revision whose tasks the requested one has kept, because they are not selected. */
    List<String> keptTasks(ClusterState state) {
        List<String> notices = new ArrayList<>();
        for (String serviceId : serviceIds.apply(state)) {
            Optional<Service> service = state.service(serviceId);
            if (taskId.isEmpty() && service.isPresent() && service.get().getRevision() == request.getRevision()) {
                CurrentSpec current = new CurrentSpec(state, service.get());
                state.tasksOfService(serviceId).stream()
                        .filter(task -> task.getRevision() != request.getRevision() && TaskStates.isDesired(task)
                                && current.isUpToDate(task))
                        .map(Task::getRevision).distinct().sorted()
                        .forEach(revision -> notices
                                .add("revision " + request.getRevision() + " has kept tasks of revision "
                                        + revision + ": their output is under that number"));
            }
        }
        return notices;
    }

    /** True if more tasks may still start to write logs. */
    boolean mayGrow(ClusterState state) {
        return taskId.isPresent()
                ? state.task(taskId.get())
                        .filter(task -> !hasLog(task) && !TaskStates.isTerminal(task.getStatus().getState()))
                        .isPresent()
                : serviceIds.apply(state).stream().flatMap(id -> state.service(id).stream())
                        .anyMatch(service -> !service.getRemoved() && (!request.hasRun() || isRunInProgress(service)));
    }

    private boolean isRunInProgress(Service job) {
        return RunLogs.find(job, request.getRun()).filter(run -> run.getState() == ScheduledRun.State.RUNNING)
                .isPresent();
    }

    /** True if the task's process was started. */
    static boolean hasLog(Task task) {
        TaskState observed = task.getStatus().getState();
        return !task.getNodeId().isEmpty() && task.getStatus().hasContainer()
                && observed.getNumber() >= TaskState.TASK_STATE_STARTING_VALUE
                && observed != TaskState.TASK_STATE_REJECTED;
    }

    /** Returns the name of a service, which a rollback may have removed; empty if it is unknown. */
    static String serviceName(ClusterState state, String serviceId) {
        return state.service(serviceId).map(Service::getName)
                .or(() -> KeptLogs.rolledBack(state).stream().filter(service -> service.getId().equals(serviceId))
                        .map(RolledBackService::getName).findAny())
                .orElse("");
    }
}
