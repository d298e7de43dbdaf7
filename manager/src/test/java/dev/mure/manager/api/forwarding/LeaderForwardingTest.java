package dev.mure.manager.api.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Any;
import com.google.protobuf.Message;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.DescribeClusterRequest;
import dev.mure.v1.DescribeClusterResponse;
import dev.mure.v1.GetDataKeysRequest;
import dev.mure.v1.GetReadIndexRequest;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeView;
import dev.mure.v1.NothingChanged;
import dev.mure.v1.OutcomeUnknown;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.QuorumLost;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.SwarmUpdate;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests two managers with real gRPC servers on loopback; the client calls the follower. */
class LeaderForwardingTest {

    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(15);

    private InMemoryManager leader;
    private InMemoryManager follower;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;
    private PeerGrpc.PeerBlockingStub peer;

    @BeforeEach
    void setUp() throws IOException {
        start(Duration.ofMillis(400));
    }

    /** For tests in which the wait for a leader must not time out. */
    private void restartWithLongTimeout() throws IOException {
        tearDown();
        start(LONG_TIMEOUT);
    }

    private void start(Duration leaderTimeout) throws IOException {
        leader = new InMemoryManager("m1", new FakeState(), leaderTimeout);
        follower = new InMemoryManager("m2", new FakeState(), leaderTimeout);
        leader.initialise();
        leader.registerManager(follower);
        follower.decisions.leading(false);
        follower.leadership.leader = Optional.of("m1");
        replicate();
        channel = follower.connect();
        control = ControlGrpc.newBlockingStub(channel);
        peer = PeerGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void tearDown() {
        channel.shutdownNow();
        leader.close();
        follower.close();
    }

    @Test
    void forwardsWritesToTheLeader() {
        CreateServiceResponse created = create("web");
        assertThat(leader.state.current().service(created.getId())).isPresent();
        assertThat(follower.decisions.transactions()).isEmpty();
    }

    @Test
    void propagatesTheLeadersRejection() {
        create("web");
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, () -> create("web"));
        assertThat(rejection.getStatus().getCode()).isEqualTo(Status.Code.ALREADY_EXISTS);
        assertThat(rejection.getStatus().getDescription()).contains("name conflicts with an existing object");
    }

    @Test
    void readsLocallyAfterCatchingUpToTheReadIndex() throws Exception {
        create("web");
        Thread late = Thread.ofVirtual().start(this::replicate);
        assertThat(control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService().getSpec()
                .getName())
                .isEqualTo("web");
        late.join();
    }

    /** The next leader may run an older version, which would silently store fields that it does not support. */
    @Test
    void forwardsToTheLeaderWhoseVersionItChecked() throws Exception {
        Queue<String> leaders = new ArrayDeque<>();
        KnownLeader changingLeader = new KnownLeader() {
            @Override
            public Optional<String> leaderId() {
                return Optional.of(Objects.requireNonNullElse(leaders.poll(), "m3"));
            }

            @Override
            public long term() {
                return 7;
            }

            @Override
            public boolean isInContactWith(String nodeId) {
                return true;
            }
        };
        ServiceSpec.Builder spec = SpecSamples.redis("web", "redis:3.0.6").toBuilder();
        spec.getTaskBuilder().getContainerBuilder().setReadOnly(true);
        CreateServiceRequest request = CreateServiceRequest.newBuilder().setSpec(spec).build();
        NodeTls tls = new NodeTls(InMemoryManager.TRUST.credentials("m2", NodeRole.MANAGER));
        try (ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime)) {
            LeaderClient leaderClient = new LeaderClient("m2", changingLeader, follower.state, channels);
            // If the leader's version check is slow, nothing was sent, and callers retry.
            await().until(() -> {
                leaders.clear();
                leaders.add("m1");
                return Context.current().withValue(Caller.CONTEXT_KEY, Caller.LOCAL_OPERATOR)
                        .call(() -> leaderClient.forward(ControlGrpc.getCreateServiceMethod(), request,
                                Duration.ofSeconds(30)));
            }, LeaderClient.Outcome.Succeeded.class::isInstance);
        }
    }

    /** Each probe is overdue when its response arrives, and the write outlasts all the probes that may be missed. */
    @Test
    @Tag("long")
    @Tag("nodes")
    void forwardsNewerFeaturesToADistantLeader() throws Exception {
        AtomicInteger probes = new AtomicInteger();
        Server distant = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .sslContext(GrpcTls.server(new NodeTls(InMemoryManager.TRUST.credentials("m1", NodeRole.MANAGER))))
                .addService(new PeerGrpc.PeerImplBase() {
                    @Override
                    public void getTerm(GetTermRequest request, StreamObserver<GetTermResponse> response) {
                        CompletableFuture.delayedExecutor(450, TimeUnit.MILLISECONDS).execute(() -> {
                            response.onNext(GetTermResponse.newBuilder().setFeatureLevel(FeatureLevel.CURRENT).build());
                            response.onCompleted();
                            probes.incrementAndGet();
                        });
                    }
                }).addService(new ControlGrpc.ControlImplBase() {
                    @Override
                    public void updateSwarm(UpdateSwarmRequest request, StreamObserver<UpdateSwarmResponse> response) {
                        probes.set(0);
                        await().atMost(LONG_TIMEOUT).until(() -> probes.get() >= 5);
                        response.onNext(UpdateSwarmResponse.newBuilder().setIndex(1).build());
                        response.onCompleted();
                    }
                }).build().start();
        try {
            SetManagerRole.Builder role = SetManagerRole.newBuilder().setNodeId("m1")
                    .setRole(ManagerRole.newBuilder().setGrpcAddress("127.0.0.1:" + distant.getPort()));
            follower.state.set(NextState.of(follower.state.current(),
                    List.of(Mutation.newBuilder().setSetManagerRole(role).build()), 0), StateDelta.RESTORED);
            UpdateSwarmRequest request =
                    UpdateSwarmRequest.newBuilder().setSwarmUpdate(SwarmUpdate.newBuilder().setStateQuotaBytes(1 << 30))
                            .build();

            // On a busy host, the leader may really seem dead.
            await().atMost(LONG_TIMEOUT).ignoreExceptions().until(() -> control.updateSwarm(request).getIndex() == 1);
        } finally {
            distant.shutdownNow();
        }
    }

    @Test
    void reportsThatNoLeaderIsKnown() {
        follower.leadership.leader = Optional.empty();
        assertThatThrownBy(() -> create("web")).hasMessageStartingWith("UNAVAILABLE: no leader: none is known")
                .hasMessageEndingWith("try again");
    }

    @Test
    void failsFastWhenTheQuorumIsLost() throws IOException {
        restartWithLongTimeout();
        follower.leadership.leader = Optional.empty();
        follower.quorum.lost = Optional.of("2 of 3 managers are unreachable: m1 (h:1) since 12:01:05");
        long startNanos = System.nanoTime();
        for (ThrowingCallable call : List.<ThrowingCallable>of(() -> create("web"),
                () -> control.listServices(ListServicesRequest.getDefaultInstance()))) {
            StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call);
            assertThat(rejection.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(rejection.getStatus().getDescription())
                    .isEqualTo("2 of 3 managers are unreachable: m1 (h:1) since 12:01:05");
            assertThat(Statuses.detailTypes(Statuses.trailers(rejection)))
                    .containsExactly("mure.v1.QuorumLost", "mure.v1.NothingChanged");
            assertDetails(rejection, QuorumLost.getDefaultInstance(), NothingChanged.getDefaultInstance());
        }
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(LONG_TIMEOUT);
    }

    @Test
    void waitsBrieflyForALeader() throws IOException {
        restartWithLongTimeout();
        follower.leadership.leader = Optional.empty();
        // A request checks the quorum after it has found no leader, and before it waits for one.
        follower.quorum.onLossCheck = () -> follower.leadership.leader = Optional.of("m1");
        CreateServiceResponse created = create("web");
        assertThat(leader.state.current().service(created.getId())).isPresent();
    }

    @Test
    void forwardsAtMostOnce() {
        leader.decisions.leading(false);
        leader.leadership.leader = Optional.of("m2");
        assertThatThrownBy(() -> create("web")).hasMessageStartingWith("UNAVAILABLE: no leader: ")
                .hasMessageEndingWith("is no longer the leader; try again");
    }

    @Test
    void retriesAWriteThatTheLeaderDidNotAccept() {
        leader.decisions.rejectCommits(true);
        assertThatThrownBy(() -> create("web")).hasMessageStartingWith("UNAVAILABLE: no leader: ");
        assertThat(leader.state.current().services()).isEmpty();
    }

    @Test
    void reportsAnUnreachableLeader() {
        leader.close();
        assertThatThrownBy(() -> create("web"))
                .hasMessageStartingWith("UNAVAILABLE: no leader: the leader at 127.0.0.1:")
                .hasMessageEndingWith("can't be reached; try again");
    }

    @Test
    void doesNotRetryAnUnknownOutcome() {
        leader.decisions.loseOutcomes(true);
        StatusRuntimeException error = catchThrowableOfType(StatusRuntimeException.class, () -> create("web"));
        assertThat(error).hasMessageStartingWith("UNKNOWN: outcome unknown: ");
        assertDetails(error, OutcomeUnknown.getDefaultInstance());
        assertThat(leader.decisions.transactions()).hasSize(1);
    }

    /** Asserts the error detail as any standard gRPC client decodes it. */
    private static void assertDetails(StatusRuntimeException error, Message... details) {
        com.google.rpc.Status status = Objects.requireNonNull(StatusProto.fromThrowable(error));
        assertThat(status.getCode()).isEqualTo(error.getStatus().getCode().value());
        assertThat(status.getMessage()).isEqualTo(error.getStatus().getDescription());
        assertThat(status.getDetailsList()).containsExactlyElementsOf(Stream.of(details).map(Any::pack).toList());
    }

    @Test
    void abandonsAnUnresponsiveLeaderWithAnUnknownOutcome() throws Exception {
        try (ServerSocket unresponsive = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> sendOnlyHttp2Preface(unresponsive));
            leader.state.apply(Mutation.newBuilder()
                    .setSetManagerRole(SetManagerRole.newBuilder()
                            .setNodeId("m1")
                            .setRole(ManagerRole.newBuilder()
                                    .setGrpcAddress("127.0.0.1:" + unresponsive.getLocalPort())))
                    .build());
            replicate();
            long startNanos = System.nanoTime();
            assertThatThrownBy(() -> create("web")).hasMessageStartingWith("UNKNOWN: outcome unknown: the leader at ")
                    .hasMessageContaining("stopped answering");
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(8));
        }
    }

    @Test
    void stopsWaitingForALeaderBeforeTheCallersDeadline() {
        Duration timeout = Duration.ofSeconds(5);
        assertThat(LeaderForwarding.waitBudget(timeout, Duration.ofSeconds(20))).isEqualTo(timeout);
        assertThat(LeaderForwarding.waitBudget(timeout, Duration.ofSeconds(4))).isEqualTo(Duration.ofSeconds(3));
        assertThat(LeaderForwarding.waitBudget(timeout, Duration.ZERO)).isZero();
    }

    @Test
    void honoursTheCallersDeadline() {
        follower.leadership.leader = Optional.empty();
        assertThatThrownBy(() -> control.withDeadlineAfter(50, TimeUnit.MILLISECONDS)
                .createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3")).build()))
                .isInstanceOf(StatusRuntimeException.class)
                .message()
                .containsAnyOf("DEADLINE_EXCEEDED", "UNAVAILABLE: no leader");
    }

    @Test
    void forwardsPeerRequests() {
        assertThat(peer.getReadIndex(GetReadIndexRequest.getDefaultInstance()).getIndex())
                .isEqualTo(leader.state.current().index());
        peer.admitManager(AdmitManagerRequest.newBuilder()
                .setClusterId(InMemoryManager.CLUSTER_ID)
                .setNodeId("m2")
                .setRole(ManagerRole.newBuilder().setRaftPeerId("m2-1").setRaftAddress("h:1").setGrpcAddress("h:2"))
                .build());
        assertThat(leader.admitted).hasSize(1);
        assertThatThrownBy(() -> peer.admitManager(AdmitManagerRequest.newBuilder().setClusterId("other").build()))
                .hasMessageStartingWith("FAILED_PRECONDITION: the manager requests to join cluster \"other\"");
        assertThatThrownBy(
                () -> peer.admitManager(
                        AdmitManagerRequest.newBuilder().setClusterId(InMemoryManager.CLUSTER_ID).build()))
                .hasMessageStartingWith("INVALID_ARGUMENT: a manager that joins must name");
        assertThatThrownBy(() -> peer.report(ReportRequest.newBuilder().setManagerId("m1").build()))
                .hasMessageStartingWith("INVALID_ARGUMENT: a manager may act only for itself");
        long index = peer.report(ReportRequest.newBuilder()
                .setManagerId("m2")
                .addOpened(SessionOpened.newBuilder().setNodeId("n1").setNodeName("one").setSessionId("s1"))
                .build()).getIndex();
        assertThat(leader.state.current().index()).isEqualTo(index);
        assertThat(leader.state.current().node("n1").orElseThrow().getSession().getManagerId()).isEqualTo("m2");
    }

    @Test
    void admitsAManagerOnlyWithTheNewestDataKey() {
        Cluster cluster = leader.state.current().cluster().orElseThrow();
        leader.state.apply(Mutation.newBuilder()
                .setPutCluster(cluster.toBuilder().setEncryption(ClusterEncryption.newBuilder().setDataKeyId(2)))
                .build());
        AdmitManagerRequest late = AdmitManagerRequest.newBuilder()
                .setClusterId(InMemoryManager.CLUSTER_ID)
                .setNodeId("m2")
                .setRole(ManagerRole.newBuilder().setRaftPeerId("new-1").setRaftAddress("h:1").setGrpcAddress("h:2"))
                .setDataKeyId(1)
                .build();
        assertThatThrownBy(() -> peer.admitManager(late))
                .hasMessage("FAILED_PRECONDITION: the manager has the data keys up to 1, the cluster is at 2: it"
                        + " must fetch the missing keys first");
        assertThatThrownBy(() -> peer.getDataKeys(GetDataKeysRequest.newBuilder().setClusterId("other").build()))
                .hasMessageStartingWith("FAILED_PRECONDITION: the manager requests to join cluster \"other\"");
        assertThat(peer.getDataKeys(GetDataKeysRequest.newBuilder().setClusterId(InMemoryManager.CLUSTER_ID).build())
                .getRing()).isEqualTo(InMemoryManager.KEYS.toProto());
        peer.admitManager(late.toBuilder().setDataKeyId(InMemoryManager.KEYS.newestId()).build());
        assertThat(leader.admitted).hasSize(1);
    }

    @Test
    void servesLocalRequestsWithoutForwarding() {
        DescribeClusterResponse description = peer.describeCluster(DescribeClusterRequest.getDefaultInstance());
        assertThat(description.getClusterId()).isEqualTo(InMemoryManager.CLUSTER_ID);
        assertThat(description.getRaftGroupId()).isEqualTo("group");
        assertThat(peer.getTerm(GetTermRequest.getDefaultInstance()).getTerm()).isEqualTo(7);
        assertThat(HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance()).getStatus())
                .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
    }

    @Test
    void queriesTheLeaderForManagerReachability() {
        assertThat(control.listNodes(ListNodesRequest.getDefaultInstance()).getNodesList())
                .extracting(NodeView::getReachable)
                .containsExactly(true, true);
    }

    @Test
    void reachabilityQueriesDoNotLoop() {
        leader.decisions.leading(false);
        leader.leadership.leader = Optional.of("m2");
        assertThat(control
                .listNodes(ListNodesRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build())
                .getNodesList()).extracting(NodeView::getReachable).containsExactly(true, true);
    }

    @Test
    void forwardsAgentReportsToTheLeader() throws Exception {
        ReportRequest report = ReportRequest.newBuilder()
                .setManagerId("m2")
                .addOpened(SessionOpened.newBuilder().setNodeId("n1").setNodeName("one").setSessionId("s1"))
                .build();
        long index = follower.reporter.report(report, Duration.ofSeconds(5)).getIndex();
        assertThat(leader.state.current().index()).isEqualTo(index);
        // Reports are idempotent.
        assertThat(follower.reporter.report(report, Duration.ofSeconds(5)).getIndex()).isEqualTo(index);
        assertThat(leader.reporter.report(report, Duration.ofSeconds(5)).getIndex()).isEqualTo(index);
    }

    @Test
    void reconnectsAfterAConnectionFailure() throws Exception {
        create("web");
        int port = Integer.parseInt(leader.address().split(":")[1]);
        leader.close();
        assertThatThrownBy(() -> create("db"));
        assertThatThrownBy(() -> create("db"));
        try (InMemoryManager restarted = new InMemoryManager("m1", leader.state, Duration.ofMillis(400), port)) {
            restarted.leadership.leader = Optional.of("m1");
            create("db");
            assertThat(restarted.decisions.transactions()).hasSize(1);
        }
    }

    /** Brings the follower's state up to date with the leader's. */
    private void replicate() {
        follower.state.set(leader.state.current(), StateDelta.RESTORED);
    }

    private CreateServiceResponse create(String name) {
        return control
                .createService(
                        CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis(name, "redis:3.0.6")).build());
    }

    /** Simulates a suspended process: the connection is accepted and HTTP/2 starts, but no request gets a response. */
    private static void sendOnlyHttp2Preface(ServerSocket server) {
        try (var connection = server.accept()) {
            byte[] emptySettings = {0, 0, 0, 4, 0, 0, 0, 0, 0};
            connection.getOutputStream().write(emptySettings);
            connection.getOutputStream().flush();
            connection.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // The test has finished.
        }
    }
}
