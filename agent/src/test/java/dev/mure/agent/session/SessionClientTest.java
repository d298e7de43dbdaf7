package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.images.ImagePrefetcher;
import dev.mure.agent.images.pushed.FakeImageLoader;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.session.FakeManager.FakeSession;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.agent.task.ReportPriority;
import dev.mure.agent.task.SupervisionSettings;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.volumes.AgentVolumes;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.ImageFound;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenStream;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Routes;
import dev.mure.v1.SendBlobs;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class SessionClientTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final SessionSettings SETTINGS =
            new SessionSettings(Duration.ofMillis(1), Duration.ofMillis(10), LONG, LONG,
                    LONG, LONG, Duration.ZERO);

    @TempDir
    Path directory;

    private final FakeRuntime runtime = new FakeRuntime();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final String addressOne = "one-" + UUID.randomUUID();
    private final String addressTwo = "two-" + UUID.randomUUID();
    private final ImageCleanup cleanup = new ImageCleanup(80, runtime.images(), () -> 0);
    private volatile NodeDescription description = NodeDescription.newBuilder().setRuntime("fake").build();
    private volatile Function<RouteTable, CompletableFuture<Void>> routeListener =
            _ -> CompletableFuture.allOf();
    private FakeManager manager;
    private final List<TestAgent> agents = new ArrayList<>();

    @BeforeEach
    void startFirstManager() throws Exception {
        manager = startManager(addressOne, "cluster");
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    @Test
    void helloIdentifiesTheNodeAndListsItsTasks() throws Exception {
        startAgent(addressOne);
        FakeSession first = manager.awaitSession();
        assertThat(first.hello().getNodeId()).isEqualTo("node");
        assertThat(first.hello().getNodeName()).isEqualTo("worker");
        assertThat(first.hello().getClusterId()).isEmpty();
        assertThat(first.hello().getDescription().getRuntime()).isEqualTo("fake");
        assertThat(first.hello().getHeldTaskIdsList()).isEmpty();

        first.assign(runAssignment(3, 17, "a"));
        awaitRunning("a");
        first.fail(Status.UNAVAILABLE);

        FakeSession second = manager.awaitSession();
        assertThat(second.hello().getClusterId()).isEqualTo("cluster");
        assertThat(second.hello().getClusterEpoch()).isEqualTo(3);
        assertThat(second.hello().getAppliedIndex()).isEqualTo(17);
        assertThat(second.hello().getHeldTaskIdsList()).containsExactly("a");
    }

    @Test
    void reportsTheImageInventoryInEverySession() throws Exception {
        startAgent(addressOne);
        FakeSession first = manager.awaitSession();
        assertThat(first.awaitInventory().getDigestsList()).isEmpty();

        first.fail(Status.UNAVAILABLE);

        assertThat(manager.awaitSession().awaitInventory().getDigestsList()).isEmpty();
    }

    @Test
    void opensImageStreamsInTheImageStore() throws Exception {
        startAgent(addressOne);
        SendBlobs blobs = SendBlobs.newBuilder().addDigests("sha256:" + "a".repeat(64)).build();

        AgentResponse response = manager.awaitSession()
                .query(AgentQuery.newBuilder().setOpenStream(OpenStream.newBuilder().setSendBlobs(blobs)).build());

        assertThat(response.getError()).endsWith("is not in this node's image store");
    }

    @Test
    void respondsToManagerQueries() throws Exception {
        runtime.setDigest("web:1", "sha256:a");
        runtime.fail("look up web:2",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "No such image: web:2"));
        startAgent(addressOne);
        FakeSession session = manager.awaitSession();
        assertThat(session.query(imageQuery(7, "web:1"))).isEqualTo(AgentResponse.newBuilder()
                .setId(7)
                .setImageFound(ImageFound.newBuilder().setDigest("sha256:a"))
                .build());
        assertThat(session.query(imageQuery(8, "web:2"))).isEqualTo(AgentResponse.newBuilder()
                .setId(8)
                .setError("No such image: web:2")
                .setFailure(FailureKind.FAILURE_KIND_IMAGE)
                .build());
        assertThat(session.query(AgentQuery.newBuilder().setId(9).build()).getError())
                .isEqualTo("this agent is too old for the query");
    }

    private static AgentQuery imageQuery(long id, String image) {
        return AgentQuery.newBuilder().setId(id).setLookUpImage(LookUpImage.newBuilder().setImage(image)).build();
    }

    /** Other nodes delay stopping a task until no connection to it is in flight. */
    @Test
    void acknowledgesRoutesOnceNoConnectionUsesOlderOnes() throws Exception {
        CompletableFuture<Void> inFlightDone = new CompletableFuture<>();
        routeListener =
                routeTable -> routeTable.removedNodes().contains("gone") ? CompletableFuture.allOf() : inFlightDone;
        startAgent(addressOne);
        FakeSession session = manager.awaitSession();
        session.sendRoutes(Routes.newBuilder().setIndex(1).setMore(true).build());
        session.sendRoutes(Routes.newBuilder().setIndex(2).build());
        session.sendRoutes(Routes.newBuilder().setIndex(3).addRemovedNodeIds("gone").build());
        assertThat(session.awaitRouteAck()).isEqualTo(3);
        inFlightDone.complete(null);
        assertThat(session.awaitRouteAck()).isEqualTo(2);
    }

    @Test
    void opensANewSessionAfterAnEngineUpgrade() throws Exception {
        startAgent(addressOne);
        assertThat(manager.awaitSession().hello().getDescription().getEngineVersion()).isEmpty();

        description = description.toBuilder().setEngineVersion("2").build();

        assertThat(manager.awaitSession().hello().getDescription().getEngineVersion()).isEqualTo("2");
    }

    @Test
    void aRestartedAgentRemembersItsClusterAndAdoptsItsContainers() throws Exception {
        TestAgent previous = startAgent(addressOne);
        FakeSession first = manager.awaitSession();
        first.assign(runAssignment(1, 5, "a"));
        awaitRunning("a");
        first.sendManagers(List.of(addressOne, addressTwo));
        await().atMost(TIMEOUT).until(() -> clusterFile().record().managers().contains(addressTwo));
        previous.close();
        runtime.addContainer(new NodeScope("cluster", "neighbour"), "foreign", new ContainerState.Running(1));

        startAgent(addressTwo); // Unreachable; the agent has stored the first address.

        FakeSession second = manager.awaitSession();
        assertThat(second.hello().getClusterId()).isEqualTo("cluster");
        assertThat(second.hello().getAppliedIndex()).isEqualTo(5);
        assertThat(second.hello().getHeldTaskIdsList()).containsExactly("a");
        assertThat(runtime.calls()).containsExactly("prepare a", "start a");
    }

    @Test
    void onlyOneStatusReportIsInFlight() throws Exception {
        startAgent(addressOne);
        FakeSession session = manager.awaitSession();
        outbox().report("a", status(TaskState.TASK_STATE_READY), ReportPriority.IMMEDIATE);
        StatusReport first = session.awaitReport();
        assertThat(states(first)).containsExactly(TaskState.TASK_STATE_READY);

        outbox().report("a", status(TaskState.TASK_STATE_RUNNING), ReportPriority.IMMEDIATE);
        outbox().report("a", status(TaskState.TASK_STATE_FAILED), ReportPriority.IMMEDIATE);
        outbox().report("b", status(TaskState.TASK_STATE_RUNNING), ReportPriority.IMMEDIATE);
        assertThat(session.awaitHeartbeat()).isTrue();
        assertThat(session.hasReport()).isFalse();
        session.acknowledge(first);

        StatusReport second = session.awaitReport();
        assertThat(second.getSequence()).isGreaterThan(first.getSequence());
        assertThat(states(second)).containsExactly(TaskState.TASK_STATE_FAILED, TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void resendsUnacknowledgedStatusesInTheNextSession() throws Exception {
        FakeManager other = startManager(addressTwo, "cluster");
        startAgent(addressOne);
        FakeSession first = manager.awaitSession();
        first.sendManagers(List.of(addressOne, addressTwo));
        outbox().report("a", status(TaskState.TASK_STATE_RUNNING), ReportPriority.IMMEDIATE);
        outbox().report("b", status(TaskState.TASK_STATE_COMPLETE), ReportPriority.IMMEDIATE);
        StatusReport unacknowledged = first.awaitReport();
        assertThat(unacknowledged.getObservationsCount()).isPositive();
        manager.close();

        FakeSession second = other.awaitSession();
        List<String> reportedTasks = new ArrayList<>();
        while (reportedTasks.size() < 2) {
            StatusReport report = second.awaitReport();
            report.getObservationsList().forEach(observation -> reportedTasks.add(observation.getTaskId()));
            second.acknowledge(report);
        }
        assertThat(reportedTasks).containsExactlyInAnyOrder("a", "b");
        second.fail(Status.UNAVAILABLE);

        FakeSession third = other.awaitSession();
        assertThat(third.awaitHeartbeat()).isTrue();
        assertThat(third.hasReport()).isFalse();
    }

    @Test
    void failsOverFromAnUnavailableManager() throws Exception {
        FakeManager other = startManager(addressTwo, "cluster");
        manager.reject(Status.UNAVAILABLE.withDescription("no leader"));
        startAgent(addressOne, addressTwo);
        assertThat(other.awaitSession().hello().getNodeId()).isEqualTo("node");
    }

    @Test
    void retriesUntilAManagerAccepts() throws Exception {
        manager.reject(Status.UNAVAILABLE);
        startAgent(addressOne);
        await().atMost(TIMEOUT).until(() -> manager.attempts() > 5);
        manager.accept();
        assertThat(manager.awaitSession().hello().getNodeId()).isEqualTo("node");
    }

    @Test
    void aManagerOfAnotherClusterTerminatesTheAgent() throws Exception {
        TestAgent agent = startAgent(addressOne);
        manager.awaitSession().assign(runAssignment(1, 1, "a"));
        awaitRunning("a");
        agent.close();
        manager.close();
        FakeManager other = startManager(addressTwo, "another");

        TestAgent misdirected = startAgent(addressTwo);
        assertThat(misdirected.termination).failsWithin(TIMEOUT).withThrowableThat().havingCause()
                .isInstanceOf(WrongClusterException.class)
                .withMessageContaining("another")
                .withMessageContaining("cluster");

        other.reject(Status.FAILED_PRECONDITION.withDescription("not one of ours"));
        misdirected.close();
        assertThat(startAgent(addressTwo).termination).failsWithin(TIMEOUT).withThrowableThat().havingCause()
                .isInstanceOf(WrongClusterException.class)
                .withMessageContaining("not one of ours");
        assertThat(runtime.state("a")).isInstanceOf(ContainerState.Running.class);
    }

    @Test
    void rejectsStaleAssignments() throws Exception {
        startAgent(addressOne);
        FakeSession first = manager.awaitSession();
        first.assign(runAssignment(1, 10, "a"));
        awaitRunning("a");
        first.assign(runAssignment(1, 9, "b"));

        FakeSession second = manager.awaitSession();
        assertThat(second.hello().getAppliedIndex()).isEqualTo(10);
        second.assign(runAssignment(2, 3, "c"));
        awaitRunning("c");
        assertThat(runtime.calls()).doesNotContain("prepare b");
    }

    @Test
    void reconnectsWhenAnAcknowledgementTimesOut() throws Exception {
        startAgent(new SessionSettings(Duration.ofMillis(1), Duration.ofMillis(10), LONG, LONG, LONG,
                Duration.ofMillis(50),
                Duration.ZERO), addressOne);
        outbox().report("a", status(TaskState.TASK_STATE_RUNNING), ReportPriority.IMMEDIATE);
        // The short timeout may also end a session before its report arrives.
        await().atMost(LONG).until(() -> manager.sessionsWithReport().size() >= 2);
        StatusReport resent = manager.sessionsWithReport().get(1).awaitReport();
        assertThat(states(resent)).containsExactly(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void failsOverFromAnUnresponsiveManager() throws Exception {
        FakeManager other = startManager(addressTwo, "cluster");
        Set<String> stalled = ConcurrentHashMap.newKeySet();
        startAgent(
                new SessionSettings(Duration.ofMillis(1), Duration.ofMillis(10), LONG, Duration.ofMillis(10), LONG,
                        LONG, Duration.ZERO),
                address -> new StalledChannel(FakeManager.dial(address), () -> stalled.contains(address)), addressOne);
        FakeSession first = manager.awaitSession();
        first.sendManagers(List.of(addressOne, addressTwo));
        // Messages are handled in order, so the agent knows both managers once the task runs.
        first.assign(runAssignment(1, 1, "a"));
        awaitRunning("a");
        stalled.add(addressOne);
        assertThat(other.awaitSession().hello().getNodeId()).isEqualTo("node");
    }

    @Test
    void keepsAManagerThatSendsMessagesWhileItsProbesTimeOut() throws Exception {
        ManagedChannel channel = new StalledChannel(FakeManager.dial(addressOne), () -> true);
        resources.add(channel::shutdownNow);
        AtomicInteger probes = new AtomicInteger();
        AtomicReference<ManagerProbe> probe = new AtomicReference<>();
        probe.set(new ManagerProbe(ClientInterceptors.intercept(channel, new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options,
                    Channel next) {
                if (probes.incrementAndGet() <= 3) {
                    Objects.requireNonNull(probe.get()).onMessage();
                }
                return next.newCall(method, options);
            }
        }), Duration.ofMillis(1), LONG));

        Objects.requireNonNull(probe.get()).awaitSilence();

        assertThat(probes).hasValue(4);
    }

    @Test
    void connectsOnlyAfterListingItsContainers() throws Exception {
        TestAgent agent = startAgent(addressOne);
        // The agent stores the cluster id before its first heartbeat.
        assertThat(manager.awaitSession().awaitHeartbeat()).isTrue();
        agent.close();
        runtime.fail("inventory",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no engine"));
        int attempts = manager.attempts();
        startAgent(addressOne);
        runtime.clearFailure("inventory");
        manager.awaitSession();
        assertThat(manager.attempts()).isEqualTo(attempts + 1);
    }

    @Test
    void completesTheStreamOnShutdown() throws Exception {
        TestAgent agent = startAgent(addressOne);
        FakeSession session = manager.awaitSession();
        agent.close();
        assertThat(session.awaitCompletion()).isTrue();
    }

    @Test
    void appliesManyMessagesInOrder() throws Exception {
        startAgent(addressOne);
        FakeSession session = manager.awaitSession();
        for (int i = 1; i <= 500; i++) {
            session.assign(Assignments.newBuilder().setClusterEpoch(1).setAppliedIndex(i).build());
        }
        await().atMost(TIMEOUT).until(() -> clusterFile().record().index() == 500);
    }

    private final class TestAgent {

        final CompletableFuture<Void> termination = new CompletableFuture<>();
        private final Thread thread;
        private final ClusterFile file;
        private final StatusOutbox outbox;
        private final TaskRegistry registry;
        private final PushedImageStore pushedImages;

        TestAgent(SessionSettings settings, java.util.function.Function<String, io.grpc.ManagedChannel> dialer,
                String... join)
                throws Exception {
            file = ClusterFile.open(directory, "n1");
            outbox = new StatusOutbox(settings.linger());
            registry = new TaskRegistry("node", runtime, NetworkAccess.NONE, outbox, SupervisionSettings.defaults());
            pushedImages = new PushedImageStore(directory, Optional.of(new FakeImageLoader()));
            pushedImages.start(dialer, registry::pushedImagesInUse);
            AgentVolumes volumes = new AgentVolumes(new NodeScope("cluster", "node"), runtime, directory,
                    (_, _) -> new CompletableFuture<>(), outbox::report);
            NodeReports reports =
                    new NodeReports("worker", () -> description, () -> "", Optional::empty, Optional::empty, registry,
                            cleanup, pushedImages, Optional.empty());
            ManagerOrders orders = new ManagerOrders(registry,
                    new QueryHandler(runtime, new TaskStreams(runtime, () -> new NodeScope("cluster", "node"), dialer),
                            pushedImages, volumes, registry, _ -> RequestsCounted.getDefaultInstance(), List::of),
                    new RouteAssembler(routeTable -> routeListener.apply(routeTable)), cleanup,
                    new ImagePrefetcher(runtime, pushedImages, registry::usesImage, () -> 0), pushedImages, volumes,
                    Optional.empty(), _ -> {});
            SessionClient client = new SessionClient("node", List.of(join), file, outbox, reports, orders, dialer,
                    settings, new Random(1));
            thread = Thread.ofVirtual().name("agent").start(() -> {
                try {
                    client.run();
                } catch (Exception e) {
                    termination.completeExceptionally(e);
                }
            });
        }

        void close() throws Exception {
            thread.interrupt();
            thread.join();
            registry.close();
            pushedImages.close();
            file.close();
        }
    }

    private TestAgent startAgent(String... join) throws Exception {
        return startAgent(SETTINGS, join);
    }

    private TestAgent startAgent(SessionSettings settings, String... join) throws Exception {
        return startAgent(settings, FakeManager::dial, join);
    }

    private TestAgent startAgent(SessionSettings settings,
            java.util.function.Function<String, io.grpc.ManagedChannel> dialer,
            String... join) throws Exception {
        TestAgent agent = new TestAgent(settings, dialer, join);
        agents.add(agent);
        resources.add(agent::close);
        return agent;
    }

    private StatusOutbox outbox() {
        return agents.getLast().outbox;
    }

    private ClusterFile clusterFile() {
        return agents.getLast().file;
    }

    private FakeManager startManager(String address, String clusterId) throws Exception {
        FakeManager created = new FakeManager(address, clusterId);
        resources.add(created);
        return created;
    }

    private void awaitRunning(String taskId) {
        await().atMost(TIMEOUT).until(() -> runtime.state(taskId) instanceof ContainerState.Running);
    }

    private static Assignments runAssignment(long epoch, long index, String taskId) {
        return Assignments.newBuilder()
                .setClusterEpoch(epoch)
                .setAppliedIndex(index)
                .addChanged(Assignment.newBuilder()
                        .setTaskId(taskId)
                        .setObserved(TaskState.TASK_STATE_ASSIGNED)
                        .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING)))
                .build();
    }

    private static TaskStatus status(TaskState state) {
        return TaskStatus.newBuilder().setState(state).build();
    }

    private static List<TaskState> states(StatusReport report) {
        return report.getObservationsList().stream().map(TaskObservation::getStatus).map(TaskStatus::getState).toList();
    }
}
