package dev.mure.manager.api.dispatcher;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.manager.NodeMutations;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Assignments;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A scripted agent that sends the messages a test specifies and queues the messages it receives. */
final class FakeAgent implements AutoCloseable {

    /** Header that replaces the node id of a client certificate; the test server trusts it. */
    static final Metadata.Key<String> NODE_HEADER = Metadata.Key.of("test-node", Metadata.ASCII_STRING_MARSHALLER);

    private final BlockingQueue<ManagerMessage> received = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> finalStatus = new CompletableFuture<>();
    private final Channel channel;
    private final int initialDemand;
    private @Nullable ClientCallStreamObserver<AgentMessage> requestStream;

    FakeAgent(Channel channel) {
        this(channel, Integer.MAX_VALUE);
    }

    /** Creates an agent that requests only {@code initialDemand} messages, until {@link #requestMore} is called. */
    FakeAgent(Channel channel, int initialDemand) {
        this.channel = channel;
        this.initialDemand = initialDemand;
    }

    /** Opens the stream, authenticated as the given node. */
    FakeAgent connect(String nodeId) {
        Metadata headers = new Metadata();
        headers.put(NODE_HEADER, nodeId);
        DispatchGrpc.newStub(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)))
                .connect(new ClientResponseObserver<AgentMessage, ManagerMessage>() {
                    @Override
                    public void beforeStart(ClientCallStreamObserver<AgentMessage> requests) {
                        requestStream = requests;
                        requests.disableAutoRequestWithInitial(initialDemand);
                    }

                    @Override
                    public void onNext(ManagerMessage message) {
                        received.add(overTheWire(message));
                    }

                    @Override
                    public void onError(Throwable t) {
                        finalStatus.complete(Status.fromThrowable(t));
                    }

                    @Override
                    public void onCompleted() {
                        finalStatus.complete(Status.OK);
                    }
                });
        return this;
    }

    /** The in-process transport passes objects, in which encoded routes are not readable. */
    private static ManagerMessage overTheWire(ManagerMessage message) {
        try {
            return ManagerMessage.parseFrom(message.toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    FakeAgent hello(String nodeId) {
        return hello(Hello.newBuilder().setNodeId(nodeId));
    }

    FakeAgent hello(Hello.Builder hello) {
        if (requestStream == null) {
            connect(hello.getNodeId());
        }
        if (!hello.hasDescription()) {
            hello.setDescription(NodeMutations.agent());
        }
        hello.getDescriptionBuilder().setRuntime("process");
        return send(AgentMessage.newBuilder().setHello(hello.setNodeName("host-" + hello.getNodeId())).build());
    }

    FakeAgent send(AgentMessage message) {
        stream().onNext(message);
        return this;
    }

    /** Sends a hello with a process id, so that different agent processes of one node can be distinguished. */
    FakeAgent hello(String nodeId, String process) {
        return hello(Hello.newBuilder()
                .setNodeId(nodeId)
                .setDescription(NodeMutations.agent().setHostname("machine").setProcess(process)));
    }

    FakeAgent heartbeat() {
        return heartbeat("");
    }

    FakeAgent heartbeat(String problem) {
        return send(AgentMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setProblem(problem)).build());
    }

    FakeAgent report(long sequence, String taskId, TaskState state) {
        return send(AgentMessage.newBuilder()
                .setStatuses(StatusReport.newBuilder()
                        .setSequence(sequence)
                        .addObservations(TaskObservation.newBuilder()
                                .setTaskId(taskId)
                                .setStatus(TaskStatus.newBuilder().setState(state))))
                .build());
    }

    void respond(AgentResponse response) {
        send(AgentMessage.newBuilder().setResponse(response).build());
    }

    FakeAgent reportVolumeDeletion(long sequence, String volume, String error) {
        return send(AgentMessage.newBuilder()
                .setStatuses(StatusReport.newBuilder()
                        .setSequence(sequence)
                        .addDeletedVolumes(VolumeDeletion.newBuilder().setName(volume).setError(error)))
                .build());
    }

    void requestMore(int messages) {
        stream().request(messages);
    }

    /** Returns the next message, waiting up to 10 s. Messages arrive in a fixed order. */
    ManagerMessage next() throws InterruptedException {
        ManagerMessage message = received.poll(10, TimeUnit.SECONDS);
        if (message == null) {
            throw new AssertionError("no message received; stream status: " + finalStatus);
        }
        return message;
    }

    /** Consumes the initial messages of a session and returns the first assignments. */
    Assignments awaitWelcome() throws InterruptedException {
        List<ManagerMessage.KindCase> kinds =
                List.of(ManagerMessage.KindCase.WELCOME, ManagerMessage.KindCase.MANAGERS,
                        ManagerMessage.KindCase.DESIRED);
        for (ManagerMessage.KindCase kind : kinds) {
            ManagerMessage message = next();
            if (message.getKindCase() != kind) {
                throw new AssertionError("expected " + kind + ", got " + message);
            }
        }
        return next().getAssignments();
    }

    boolean hasNoMessages() {
        return received.isEmpty();
    }

    Status awaitClosed() throws Exception {
        return finalStatus.get(10, TimeUnit.SECONDS);
    }

    private ClientCallStreamObserver<AgentMessage> stream() {
        ClientCallStreamObserver<AgentMessage> stream = requestStream;
        if (stream == null) {
            throw new IllegalStateException("the call has not begun");
        }
        return stream;
    }

    /** Cancels the stream abruptly. */
    void cancel() {
        stream().cancel("the test ends", null);
    }

    @Override
    public void close() {
        cancel();
    }
}
