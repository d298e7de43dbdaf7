package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.AttachRunRequest;
import dev.mure.v1.Node;
import dev.mure.v1.OpenStream;
import dev.mure.v1.RunCommand;
import dev.mure.v1.StartRun;
import dev.mure.v1.Task;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects an admin to a one-off task, whose agent waits for the command. Logs the caller of each use. */
public final class RunAttachments {
    private static final Logger log = LoggerFactory.getLogger(RunAttachments.class);
    /** Longer than the default stop grace period, because the task may wait for another one to release its data. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
    /** The time for which a task that no node accepts may wait, and an agent may lag behind this manager. */
    private static final Duration PLACEMENT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final AppliedState state;
    private final AgentStreams agents;

    public RunAttachments(AppliedState state, AgentStreams agents) {
        this.state = state;
        this.agents = agents;
    }

    public StreamObserver<AttachRunRequest> attach(StreamObserver<TaskOutput> out) {
        BlockingCall<AttachRunRequest, TaskOutput> client = BlockingCall.bidirectional(out);
        Caller caller = Caller.current();
        StreamThread.start("run", () -> {
            try {
                StartRun start = client.read(TaskCommands.FIRST_REQUEST_TIMEOUT).filter(AttachRunRequest::hasStart)
                        .orElseThrow(() -> Status.INVALID_ARGUMENT
                                .withDescription("the first request must be a start message").asException())
                        .getStart();
                Task task = awaitStartable(start);
                log.info("{} runs {} in task {}", caller.describe(), executableOf(start.getCommand()),
                        TaskName.of(state.current(), task));
                TaskCommands.relay(client, AttachRunRequest::getInput, open(task, start.getCommand()), agents.memory());
                client.complete();
                log.info("{} is done in task {}", caller.describe(), task.getId());
            } catch (StatusException e) {
                client.fail(e);
            } catch (InterruptedException e) {
                client.fail(Statuses.interrupted());
            }
        });
        return client;
    }

    /** Only the executable is logged, because the arguments may contain a password. */
    private static String executableOf(RunCommand run) {
        if (!run.getEntrypoint().isEmpty()) {
            return run.getEntrypoint();
        }
        return run.getCommand().getCommandCount() > 0 ? run.getCommand().getCommand(0) : "the service's command";
    }

    /** Waits until the task has a node and has passed the start gate. */
    Task awaitStartable(StartRun start) throws StatusException, InterruptedException {
        try {
            ClusterState _ = state.awaitIndex(start.getIndex(), PLACEMENT_TIMEOUT);
        } catch (TimeoutException e) {
            throw Status.UNAVAILABLE.withDescription("this manager lags behind the leader").withCause(e).asException();
        }
        Deadline placement = Deadline.after(PLACEMENT_TIMEOUT);
        Deadline gate = Deadline.after(START_TIMEOUT);
        // Nodes matter too, because a task on a node that is down or leaving cannot start.
        try (AppliedState.ChangeSubscription changes = state.subscribe("run",
                delta -> delta.restored() || delta.services().contains(start.getId()) || !delta.nodes().isEmpty())) {
            while (true) {
                ClusterState current = state.current();
                Task task = current.service(start.getId()).filter(job -> job.hasOneOff() && !job.getRemoved())
                        .flatMap(job -> current.tasksOfService(job.getId()).stream().findFirst())
                        .orElseThrow(() -> cannotStart("its job was removed"));
                if (EffectiveTaskState.mayBeRunning(current, task)) {
                    return task;
                }
                Deadline deadline = EffectiveTaskState.isUnassigned(task) ? placement : gate;
                if (deadline.isExpired()) {
                    throw cannotStart(waitReason(current, task));
                }
                var _ = changes.next(deadline.remaining());
            }
        }
    }

    private static String waitReason(ClusterState state, Task task) {
        String reason = new TaskProblem(state).describeOrError(task);
        if (reason.isEmpty()) {
            return "its task was not allowed to start in time";
        }
        if (task.getOnlyNodeId().isEmpty() || !EffectiveTaskState.isUnassigned(task)) {
            return reason;
        }
        return "the service's data is on "
                + state.node(task.getOnlyNodeId()).map(Node::getName).orElse("a removed node")
                + ": " + reason;
    }

    /** Retries a refusal, because the assignment may reach the agent through a manager that lags behind. */
    private BlockingCall<AgentStreamMessage, TaskInput> open(Task task, RunCommand command)
            throws StatusException, InterruptedException {
        Deadline deadline = Deadline.after(PLACEMENT_TIMEOUT);
        while (true) {
            try {
                return agents.openWhenConnected(task, OpenStream.newBuilder().setRun(command));
            } catch (StatusException e) {
                if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION || deadline.isExpired()) {
                    throw e;
                }
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    private static StatusException cannotStart(String reason) {
        return Status.FAILED_PRECONDITION.withDescription("the command cannot start: " + reason).asException();
    }
}
