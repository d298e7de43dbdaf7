package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.ForwardRequest;
import dev.mure.v1.OpenStream;
import dev.mure.v1.Task;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects admins to running tasks, to execute a command or to forward a port. Logs the caller of each use. */
public final class TaskCommands {

    private static final Logger log = LoggerFactory.getLogger(TaskCommands.class);
    static final Duration FIRST_REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private final AgentStreams agents;
    private final RunningTasks tasks;

    /** Resolves the target that a user names. */
    @FunctionalInterface
    public interface RunningTasks {

        /** Returns the task with this id, or a task of the service with this name. */
        Task find(String target) throws RejectedException;
    }

    public TaskCommands(AgentStreams agents, RunningTasks tasks) {
        this.agents = agents;
        this.tasks = tasks;
    }

    /** Runs a command. */
    public StreamObserver<ExecRequest> exec(StreamObserver<TaskOutput> out) {
        return serve(out, "exec", ExecRequest::getInput, first -> {
            if (!first.hasStart() || first.getStart().getCommand().getCommandCount() == 0) {
                return Optional.empty();
            }
            return Optional.of(new StreamRequest(first.getStart().getTarget(),
                    // Log only the executable, because the arguments may contain a password.
                    "runs " + first.getStart().getCommand().getCommand(0),
                    OpenStream.newBuilder().setCommand(first.getStart().getCommand())));
        });
    }

    /** Connects to a port. */
    public StreamObserver<ForwardRequest> forward(StreamObserver<TaskOutput> out) {
        return serve(out, "forward", ForwardRequest::getInput, first -> first.hasStart()
                ? Optional.of(new StreamRequest(first.getStart().getTarget(),
                        "connects to port " + first.getStart().getPort(),
                        OpenStream.newBuilder().setPort(first.getStart().getPort())))
                : Optional.empty());
    }

    /**
     * The parsed first request of a call.
     *
     * @param description the action, for the log
     */
    private record StreamRequest(String target, String description, OpenStream.Builder stream) {}

    private <Q> StreamObserver<Q> serve(StreamObserver<TaskOutput> out, String name, Function<Q, TaskInput> input,
            Function<Q, Optional<StreamRequest>> parseStart) {
        BlockingCall<Q, TaskOutput> client = BlockingCall.bidirectional(out);
        Caller caller = Caller.current();
        StreamThread.start(name, () -> {
            try {
                StreamRequest request = client.read(FIRST_REQUEST_TIMEOUT)
                        .flatMap(parseStart)
                        .orElseThrow(() -> Status.INVALID_ARGUMENT
                                .withDescription("the first request must be a start message")
                                .asException());
                Task task = tasks.find(request.target);
                log.info("{} {} in task {} of {}", caller.describe(), request.description, task.getId(),
                        request.target);
                BlockingCall<AgentStreamMessage, TaskInput> agent = agents.openWhenConnected(task, request.stream);
                try {
                    relay(client, input, agent, agents.memory());
                } finally {
                    if (request.stream.hasPort() && client.isAborted()) {
                        agents.abortConnection(task, request.stream.getStreamId());
                    }
                }
                client.complete();
                log.info("{} is done in task {}", caller.describe(), task.getId());
            } catch (RejectedException e) {
                client.fail(Statuses.of(e));
            } catch (StatusException e) {
                client.fail(e);
            } catch (InterruptedException e) {
                client.fail(Statuses.interrupted());
            }
        });
        return client;
    }

    static <Q> void relay(BlockingCall<Q, TaskOutput> client, Function<Q, TaskInput> input,
            BlockingCall<AgentStreamMessage, TaskInput> agent, StreamMemory memory)
            throws StatusException, InterruptedException {
        client.propagateCancellationTo(agent);
        StreamMemory.Client share = memory.newClient(error -> {
            client.fail(error);
            agent.fail(error);
        });
        Thread inputThread =
                Thread.ofVirtual().name("task-input").start(() -> forwardInput(client, input, agent, share));
        try (var _ = share.holdStream()) {
            for (Optional<AgentStreamMessage> next = agent.read(); next.isPresent(); next = agent.read()) {
                TaskOutput output = next.get().getOutput();
                if (output.hasTrouble()) {
                    throw Status.FAILED_PRECONDITION.withDescription(output.getTrouble()).asException();
                }
                try (var _ = share.holdMessage(output)) {
                    client.write(output);
                }
                if (output.hasExitCode()) {
                    break;
                }
            }
            agent.complete();
        } catch (StatusException e) {
            agent.fail(e);
            throw e;
        } finally {
            inputThread.interrupt();
        }
    }

    private static <Q> void forwardInput(BlockingCall<Q, TaskOutput> client, Function<Q, TaskInput> input,
            BlockingCall<AgentStreamMessage, TaskInput> agent, StreamMemory.Client share) {
        try {
            for (Optional<Q> next = client.read(); next.isPresent(); next = client.read()) {
                TaskInput message = input.apply(next.get());
                try (var _ = share.holdMessage(message)) {
                    agent.write(message);
                }
            }
        } catch (StatusException e) {
            // The client has disconnected, so end the command or connection that it started.
            agent.fail(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
