package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.AgentReporter;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.ImmediateDecisions;
import dev.mure.manager.api.common.InMemoryManager.FakeLeadership;
import dev.mure.manager.api.common.LocalAgentReporter;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestCallers;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Session;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.Task;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests that connect fake agents to a dispatcher. The clock advances only when a test advances it. */
abstract class DispatcherFixture {

    static final String CLUSTER = "0cluster00000000000000000";

    final FakeState state = new FakeState();
    final ImmediateDecisions decisions = new ImmediateDecisions(state);
    final FakeLeadership leadership = new FakeLeadership();
    final AtomicLong nanos = new AtomicLong();
    final List<ReportRequest> reportRequests = new CopyOnWriteArrayList<>();
    final List<DivergenceReport> refusals = new CopyOnWriteArrayList<>();
    final AtomicInteger failuresToInject = new AtomicInteger();
    volatile CountDownLatch reportGate = new CountDownLatch(0);
    Dispatcher dispatcher;
    Server server;
    ManagedChannel channel;

    @BeforeEach
    void setUp() throws IOException {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId(CLUSTER).setEpoch(1)).build());
        state.apply(Mutation.newBuilder().setPutNode(node("m1")).build(), manager("m1", "127.0.0.1:7370"));
        leadership.leader = Optional.of("m1");
        AgentReporter committingReporter = LocalAgentReporter.to(decisions);
        AgentReporter reporter = (request, timeout) -> {
            reportRequests.add(request);
            reportGate.await();
            if (failuresToInject.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
                throw Status.UNAVAILABLE.withDescription("told so by the test").asException();
            }
            return committingReporter.report(request, timeout);
        };
        AtomicInteger lastSessionId = new AtomicInteger();
        dispatcher = new Dispatcher("m1", state, leadership, reporter, refusals::add, local -> local,
                () -> "s" + lastSessionId.incrementAndGet(),
                nanos::get);
        dispatcher.startWithoutClock();
        // The first tick detects the leader as new, which resets any retry delay, so it must precede the test.
        dispatcher.tick();
        String name = InProcessServerBuilder.generateName();
        server = startServer(name, dispatcher);
        channel = InProcessChannelBuilder.forName(name).build();
    }

    Server startServer(String name, Dispatcher target) throws IOException {
        return InProcessServerBuilder.forName(name)
                .executor(Executors.newVirtualThreadPerTaskExecutor())
                .addService(target.service(DispatcherFixture::rejectStream,
                        (_, out) -> out.onError(Status.UNIMPLEMENTED.asException())))
                .intercept(TestCallers.fromHeaders(this::authenticate))
                .build()
                .start();
    }

    /** Returns the caller that the headers identify, and adds its node to the cluster if the node is unknown. */
    private Caller authenticate(Metadata headers) {
        String id = Optional.ofNullable(headers.get(FakeAgent.NODE_HEADER)).orElse("");
        if (!id.isEmpty() && state.current().node(id).isEmpty()) {
            state.apply(Mutation.newBuilder().setPutNode(node(id)).build());
        }
        return TestCallers.worker(id);
    }

    @AfterEach
    void tearDown() {
        reportGate.countDown();
        dispatcher.close();
        channel.shutdownNow();
        server.shutdownNow();
    }

    void advance(Duration duration) {
        nanos.addAndGet(duration.toNanos());
        dispatcher.tick();
    }

    Session session(String nodeId) {
        return state.current().node(nodeId).map(Node::getSession).orElse(Session.getDefaultInstance());
    }

    void createService(String name) {
        state.apply(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder()
                                .setServiceId(name + "-id")
                                .setNumber(1)
                                .setTask(SpecSamples.redis(name, "redis:3.0.6").getTask()))
                        .build(),
                Mutation.newBuilder()
                        .setPutService(Service.newBuilder().setId(name + "-id").setName(name).setRevision(1))
                        .build());
    }

    void createTask(String id, String nodeId) {
        state.apply(Mutation.newBuilder()
                .setCreateTask(Task.newBuilder()
                        .setId(id)
                        .setServiceId("web-id")
                        .setRevision(1)
                        .setSlot(1)
                        .setNodeId(nodeId)
                        .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                        .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_ASSIGNED)))
                .build());
    }

    static PutNode node(String id) {
        return PutNode.newBuilder().setId(id).setName("host-" + id).setAvailability(Node.Availability.ACTIVE).build();
    }

    static Mutation manager(String id, String address) {
        return Mutation.newBuilder()
                .setSetManagerRole(SetManagerRole.newBuilder()
                        .setNodeId(id)
                        .setRole(ManagerRole.newBuilder().setRaftPeerId(id + "-1").setGrpcAddress(address)))
                .build();
    }

    private static StreamObserver<AgentStreamMessage> rejectStream(StreamObserver<TaskInput> out) {
        throw new IllegalStateException("nobody asked for a stream");
    }
}
