package dev.mure.manager.api.control;

import com.google.protobuf.util.Timestamps;
import dev.mure.docker.StackLabel;
import dev.mure.features.LogMatcher;
import dev.mure.features.LogWindow;
import dev.mure.manager.api.streams.LogSelection;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailedTask;
import dev.mure.v1.LogContext;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.RolledBackService;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Validates requests for logs, and resolves their targets. */
final class LogRequests {

    private LogRequests() {}

    /** @param state the part of the state that the caller may see */
    static LogSelection select(ClusterState state, ReadLogsRequest request) throws RejectedException {
        validate(request);
        if (!request.getStack().isEmpty()) {
            if (servicesOfStack(state, request).isEmpty()) {
                boolean rolledBack =
                        KeptLogs.rolledBack(state).stream()
                                .anyMatch(service -> service.getStack().equals(request.getStack()));
                throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "no such stack: " + ObjectLookup.formatReference(request.getStack())
                                + (rolledBack ? searchAdvice("stack", request.getStack()) : ""));
            }
            return new LogSelection(request, current -> servicesOfStack(current, request), Optional.empty());
        }
        Optional<Task> task = StreamCalls.findTask(state, request.getTarget());
        if (task.isEmpty() && request.getWithRetainedFailures()) {
            task = findRetainedFailure(state, request.getTarget());
        }
        if (request.hasRun()) {
            RequestChecks.require(task.isEmpty(), "run: conflicts with a task: specify its job");
            List<String> job = List.of(findJobWithRun(state, request).getId());
            return new LogSelection(request, _ -> job, Optional.empty());
        }
        List<String> serviceIds = task.isPresent() ? List.of(task.get().getServiceId()) : servicesNamed(state, request);
        return new LogSelection(request, _ -> serviceIds, task.map(Task::getId));
    }

    private static void validate(ReadLogsRequest request) throws RejectedException {
        LogRange range = request.getRange();
        if (!request.getStack().isEmpty()) {
            RequestChecks.require(request.getTarget().isEmpty(), "target: conflicts with stack: specify only one");
            RequestChecks.require(request.getRevision() == 0, "revision: conflicts with stack: specify a service");
            RequestChecks.require(!request.hasRun(), "run: conflicts with stack: specify a job");
        }
        RequestChecks.require(!request.hasRun() || request.getRevision() == 0,
                "run: conflicts with revision: specify only one");
        if (request.hasContext()) {
            LogContext context = request.getContext();
            RequestChecks.require(range.equals(LogRange.getDefaultInstance()),
                    "context: conflicts with range: specify only one");
            RequestChecks.require(!context.getTaskId().isEmpty() && context.getPosition().getNumber() != 0,
                    "context: specify the task_id, and the position of one of its lines");
            RequestChecks.require(Math.max(Integer.toUnsignedLong(context.getBefore()),
                    Integer.toUnsignedLong(context.getAfter())) <= LogWindow.MAX_LINES,
                    "context: more than " + LogWindow.MAX_LINES + " lines on one side: read them in parts");
        }
        RequestChecks.require(Timestamps.isValid(range.getSince()) && Timestamps.isValid(range.getUntil()),
                "range: a time is not within the years 1 to 9999");
        if (range.hasUntil()) {
            RequestChecks.require(!range.getFollow(), "until: conflicts with follow: specify only one");
            RequestChecks.require(Timestamps.compare(range.getSince(), range.getUntil()) <= 0,
                    "until: is earlier than since");
        }
        RequestChecks.require(range.getGrepBytes().size() <= LogMatcher.MAX_TEXT_BYTES,
                "grep: longer than " + LogMatcher.MAX_TEXT_BYTES + " bytes: search for a part of it");
    }

    private static Service findJobWithRun(ClusterState state, ReadLogsRequest request) throws RejectedException {
        Service job = StreamCalls.findService(state, request.getTarget());
        RequestChecks.require(job.hasScheduleStatus(),
                "run: service " + job.getName() + " has no schedule: select its logs by revision");
        if (job.getScheduleStatus().getRunsList().stream()
                .allMatch(run -> Long.compareUnsigned(run.getNumber(), request.getRun()) < 0)) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "job " + job.getName() + " has no run " + Long.toUnsignedString(request.getRun())
                            + ": 'mure service ps " + job.getName() + "' lists the last ones");
        }
        return job;
    }

    /** A search includes the services of that name that rollbacks have removed, unless it names a later one's revision. */
    private static List<String> servicesNamed(ClusterState state, ReadLogsRequest request) throws RejectedException {
        List<String> earlier = rolledBack(state, request, service -> service.getName().equals(request.getTarget()));
        if (!earlier.isEmpty() && state.serviceByName(request.getTarget()).isEmpty()) {
            return earlier;
        }
        // Docker's clients do not ask for retained failures, and have no search.
        if (request.getWithRetainedFailures() && state.serviceByName(request.getTarget()).isEmpty()
                && KeptLogs.rolledBack(state).stream()
                        .anyMatch(service -> service.getName().equals(request.getTarget()))) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "no such task or service: " + request.getTarget() + searchAdvice("service", request.getTarget()));
        }
        Service service = StreamCalls.findService(state, request.getTarget());
        if (request.getRevision() == 0) {
            return Stream.concat(Stream.of(service.getId()), earlier.stream()).toList();
        }
        if (state.revisionsOf(service.getId()).stream()
                .allMatch(revision -> Long.compareUnsigned(revision.getNumber(), request.getRevision()) < 0)) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "service " + service.getName() + " has no revision " + Long.toUnsignedString(request.getRevision())
                            + ": 'mure service history " + service.getName() + "' lists them");
        }
        return List.of(service.getId());
    }

    private static String searchAdvice(String noun, String name) {
        return "; a rollback has removed it, but 'mure " + noun + " logs --since 24h " + name + "' finds its output";
    }

    private static List<String> servicesOfStack(ClusterState state, ReadLogsRequest request) {
        Stream<String> current = state.services().stream()
                .filter(service -> StackLabel.belongsTo(service.getLabelsList(), request.getStack()))
                .map(Service::getId);
        return Stream
                .concat(current,
                        rolledBack(state, request, service -> service.getStack().equals(request.getStack())).stream())
                .distinct().toList();
    }

    private static List<String> rolledBack(ClusterState state, ReadLogsRequest request,
            Predicate<RolledBackService> matches) {
        return LogSelection.isSearch(request)
                ? KeptLogs.rolledBack(state).stream().filter(matches).map(RolledBackService::getId).toList()
                : List.of();
    }

    /** Resolves a prefix of a failed task's id. A service's exact name takes precedence. */
    private static Optional<Task> findRetainedFailure(ClusterState state, String target) {
        if (state.serviceByName(target).isPresent()) {
            return Optional.empty();
        }
        List<Task> matches = state.services().stream()
                .flatMap(service -> TaskFailures.retained(state, service.getId(), state.clockMillis()).stream())
                .map(FailedTask::getTask)
                .filter(task -> task.getId().startsWith(target))
                .toList();
        return matches.size() == 1 ? Optional.of(matches.getFirst()) : Optional.empty();
    }
}
