package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.Node;
import dev.mure.v1.OpenStream;
import dev.mure.v1.Task;
import dev.mure.v1.TaskInput;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens streams to nodes. The request goes to the agent over its session, whichever manager holds it. The agent then
 * calls this manager directly, so that no other hop lies between the agent and the client.
 */
public final class AgentStreams {

    private static final Logger log = LoggerFactory.getLogger(AgentStreams.class);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

    private final String selfId;
    private final AppliedState state;
    private final AgentQueries agents;
    private final IdSource ids;
    private final Map<String, PendingStream> pendingStreams = new ConcurrentHashMap<>();

    private final StreamMemory memory = StreamMemory.ofThisProcess();

    private record PendingStream(String nodeId, CompletableFuture<BlockingCall<AgentStreamMessage, TaskInput>> call) {}

    /**
     * @param selfId this manager's node id
     */
    public AgentStreams(String selfId, AppliedState state, AgentQueries agents, IdSource ids) {
        this.selfId = selfId;
        this.state = state;
        this.agents = agents;
        this.ids = ids;
    }

    /** Returns the bound that the streams of all clients share. */
    StreamMemory memory() {
        return memory;
    }

    /**
     * Opens a stream to a task.
     *
     * @param request the kind of stream; the remaining fields are filled in here
     * @throws StatusException UNAVAILABLE or DEADLINE_EXCEEDED if the task's agent is unreachable, FAILED_PRECONDITION
     *     if the agent rejects the request or is too old
     */
    BlockingCall<AgentStreamMessage, TaskInput> open(Task task, OpenStream.Builder request)
            throws StatusException, InterruptedException {
        return open(task.getNodeId(), request.setTaskId(task.getId()));
    }

    /**
     * Like {@link #open(Task, OpenStream.Builder)}, but gives the agent time to reconnect. It repeats only a request
     * that was not sent, so that no command runs twice.
     */
    BlockingCall<AgentStreamMessage, TaskInput> openWhenConnected(Task task, OpenStream.Builder request)
            throws StatusException, InterruptedException {
        ReconnectGrace grace = new ReconnectGrace(state::current);
        while (true) {
            try {
                return open(task, request);
            } catch (StatusException e) {
                if (!AgentQueries.isNoSession(e.getStatus(), task.getNodeId()) || !grace.awaitRetry(task.getNodeId())
                        || Context.current().isCancelled()) {
                    throw e;
                }
            }
        }
    }

    /** Opens a stream to a node's agent. Fails like a stream to a task, or with RESOURCE_EXHAUSTED if it is busy. */
    BlockingCall<AgentStreamMessage, TaskInput> open(String nodeId, OpenStream.Builder request)
            throws StatusException, InterruptedException {
        String id = ids.next();
        PendingStream call = new PendingStream(nodeId, new CompletableFuture<>());
        pendingStreams.put(id, call);
        try {
            AgentResponse response = agents.query(nodeId, AgentQuery.newBuilder()
                    .setOpenStream(request.setStreamId(id).setManagerAddress(ownAddress()))
                    .build(), RESPONSE_TIMEOUT);
            if (!response.getError().isEmpty()) {
                boolean busy = response.getErrorReason().getCode() == ErrorReason.Code.TOO_MANY_IMAGE_TRANSFERS;
                Status status = busy ? Status.RESOURCE_EXHAUSTED : Status.FAILED_PRECONDITION;
                throw status.withDescription(response.getError()).asException();
            }
            return call.call.get(RESPONSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw Status.UNAVAILABLE
                    .withDescription("node " + nodeId + " can't reach this manager at " + ownAddress())
                    .withCause(e)
                    .asException();
        } catch (ExecutionException e) {
            throw Status.fromThrowable(e).asException();
        } finally {
            pendingStreams.remove(id);
            // Makes {@code accept} fail a stream that arrives too late.
            call.call.cancel(false);
        }
    }

    /**
     * Has the agent close a stream's connection to a port. The end of the stream does not reach the agent while it is
     * behind input that the task does not read.
     */
    void abortConnection(Task task, String streamId) throws InterruptedException {
        // The client's call is cancelled by now. In its context, gRPC would not send a call to another manager.
        Context uncancelled = Context.current().fork();
        Context previous = uncancelled.attach();
        try {
            Status status = agents.tryQuery(task.getNodeId(),
                    AgentQuery.newBuilder().setAbortConnection(streamId).build(), RESPONSE_TIMEOUT).status();
            if (!status.isOk()) {
                log.warn("The connection of a disconnected client to task {} may stay open: {}", task.getId(),
                        status.getDescription());
            }
        } finally {
            uncancelled.detach(previous);
        }
    }

    AgentResult listSavedLogs(String nodeId, ListSavedLogs query) throws InterruptedException {
        return agents.tryQuery(nodeId, AgentQuery.newBuilder().setListSavedLogs(query).build(), RESPONSE_TIMEOUT);
    }

    private String ownAddress() {
        return state.current().node(selfId).map(Node::getManager).map(role -> role.getGrpcAddress()).orElse("");
    }

    /** Accepts an agent's call. Its first message identifies the stream, which only the requested node may serve. */
    public StreamObserver<AgentStreamMessage> accept(StreamObserver<TaskInput> out) {
        BlockingCall<AgentStreamMessage, TaskInput> call = BlockingCall.bidirectional(out);
        Caller caller = Caller.current();
        StreamThread.start("agent-stream", () -> {
            try {
                String id = call.read(RESPONSE_TIMEOUT).map(AgentStreamMessage::getStreamId).orElse("");
                PendingStream pending = pendingStreams.get(id);
                if (pending == null || !caller.isNode(pending.nodeId) || !pending.call.complete(call)) {
                    call.fail(Status.NOT_FOUND.withDescription("no request is waiting for this stream").asException());
                }
            } catch (StatusException e) {
                call.fail(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        return call;
    }
}
