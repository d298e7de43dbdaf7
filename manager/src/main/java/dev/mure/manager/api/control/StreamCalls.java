package dev.mure.manager.api.control;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.streams.AgentStreams;
import dev.mure.manager.api.streams.RunAttachments;
import dev.mure.manager.api.streams.TaskCommands;
import dev.mure.manager.api.streams.TaskLogs;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Handles the streaming calls to tasks: logs, exec, run and port forwarding. */
public final class StreamCalls implements ControlMethods.MethodGroup {

    private final AppliedState state;
    private final TaskLogs logs;
    private final TaskCommands commands;
    private final RunAttachments runs;

    public StreamCalls(AppliedState state, AgentStreams agents, KnownLeader leader) {
        this.state = state;
        this.runs = new RunAttachments(state, agents);
        this.logs = new TaskLogs(state, agents, leader);
        this.commands = new TaskCommands(agents, target -> runningTask(state.current(), target));
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getReadLogsMethod(), ServerCalls.asyncServerStreamingCall(this::readLogs));
        methods.add(ControlGrpc.getExecMethod(), ServerCalls.asyncBidiStreamingCall(commands::exec));
        methods.add(ControlGrpc.getAttachRunMethod(), ServerCalls.asyncBidiStreamingCall(runs::attach));
        methods.add(ControlGrpc.getForwardMethod(), ServerCalls.asyncBidiStreamingCall(commands::forward));
    }

    private void readLogs(ReadLogsRequest request, StreamObserver<ReadLogsResponse> out) {
        try {
            logs.read(LogRequests.select(Caller.current().visiblePart(state.current()), request), out);
        } catch (RejectedException e) {
            out.onError(Statuses.of(e));
        }
    }

    /**
     * Resolves a task by id, slot name or id prefix. Returns empty if the target is a service's exact name or id, which
     * takes precedence.
     */
    static Optional<Task> findTask(ClusterState state, String target) throws RejectedException {
        RequestChecks.require(!target.isEmpty(), "target: specify a service or task");
        if (state.task(target).isPresent() || state.serviceByName(target).isPresent()
                || state.service(target).isPresent()) {
            return state.task(target);
        }
        Optional<Task> bySlot = TaskLookup.bySlot(state, target);
        if (bySlot.isPresent()) {
            return bySlot;
        }
        List<Task> matches = state.tasks().stream().filter(task -> task.getId().startsWith(target)).limit(2).toList();
        return matches.size() == 1 ? Optional.of(matches.getFirst()) : Optional.empty();
    }

    static Service findService(ClusterState state, String target) throws RejectedException {
        try {
            return ObjectLookup.service(state, target);
        } catch (RejectedException e) {
            throw e.kind() == RejectedException.Kind.NOT_FOUND
                    ? new RejectedException(RejectedException.Kind.NOT_FOUND,
                            "no such task or service: " + ObjectLookup.formatReference(target))
                    : e;
        }
    }

    /** Resolves the target to a running task. For a service, picks the task that has been running longest. */
    private static Task runningTask(ClusterState state, String target) throws RejectedException {
        Optional<Task> explicit = findTask(state, target);
        if (explicit.isPresent()) {
            if (!isRunning(explicit.get())) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "task " + explicit.get().getId() + " is not running");
            }
            return explicit.get();
        }
        Service service = findService(state, target);
        return state.tasksOfService(service.getId())
                .stream()
                .filter(StreamCalls::isRunning)
                .min(Comparator.comparingLong((Task task) -> task.getStatus().getRunningClockMillis())
                        .thenComparingInt(Task::getSlot))
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "no task of service " + service.getName() + " is running"));
    }

    private static boolean isRunning(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_RUNNING
                || task.getStatus().getState() == TaskState.TASK_STATE_STARTING;
    }
}
