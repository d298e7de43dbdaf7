package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.Certificates;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OperatorRole;
import dev.mure.trust.grpc.BulkCalls;
import dev.mure.trust.grpc.BulkWindows;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.PutNode;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.Attributes;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the rate, connection and size limits of the gRPC server, over real TLS. Time advances only when a test advances
 * it.
 */
@Tag("long")
@Tag("clients")
class GrpcServerLimitsTest {

    private static final String CLUSTER = "0cluster00000000000000000";

    private final TestTrust trust = new TestTrust(CLUSTER);
    private final FakeState state = new FakeState();
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicReference<Instant> wallTime = new AtomicReference<>(Instant.now());
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final BlockingQueue<BlockingCall<AgentStreamMessage, TaskInput>> accepted = new LinkedBlockingQueue<>();
    private final BlockingQueue<BlockingCall<ExecRequest, TaskOutput>> shells = new LinkedBlockingQueue<>();
    private GrpcServer server;

    /** Accepts streams, and reads only their beginning. */
    private final class StalledStreams extends DispatchGrpc.DispatchImplBase {
        @Override
        public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> out) {
            BlockingCall<AgentStreamMessage, TaskInput> call = BlockingCall.bidirectional(out);
            ((ServerCallStreamObserver<TaskInput>) out).request(16);
            accepted.add(call);
            return call;
        }
    }

    private final class Shells extends ControlGrpc.ControlImplBase {
        @Override
        public StreamObserver<ExecRequest> exec(StreamObserver<TaskOutput> out) {
            BlockingCall<ExecRequest, TaskOutput> call = BlockingCall.bidirectional(out);
            shells.add(call);
            return call;
        }
    }

    @BeforeEach
    void setUp() throws IOException {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER).setTrust(trust.toClusterTrust()))
                .build());
        InstantSource clock = wallTime::get;
        server = new GrpcServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                GrpcTls.server(new NodeTls(trust.credentials("m1", NodeRole.MANAGER))),
                new AccessControl(state, clock, nanos::get), ResponseBudget.ofHeap(), Optional::empty,
                List.of(new Shells().bindService(),
                        new EnrolmentGrpc.EnrolmentImplBase() {}.bindService(), new StalledStreams().bindService()));
        server.start();
    }

    @AfterEach
    void tearDown() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.close();
    }

    private ManagedChannel connect(SslContext tls) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget("dns:///127.0.0.1:" + server.port())
                        .sslContext(tls)
                        .overrideAuthority(NodeRole.MANAGER.unit())
                        .build();
        channels.add(channel);
        return channel;
    }

    private ManagedChannel connectAnonymously() {
        return connect(GrpcTls.joiningClient(trust.token(NodeRole.WORKER)));
    }

    private ManagedChannel connectAsWorker() {
        return connect(GrpcTls.client(new NodeTls(trust.credentials("w1", NodeRole.WORKER))));
    }

    private static Status.Code checkHealth(Channel channel) {
        return statusCodeOf(() -> HealthGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS)
                .check(HealthCheckRequest.getDefaultInstance()));
    }

    private static Status.Code statusCodeOf(Runnable call) {
        try {
            call.run();
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    @Test
    void rateLimitsUnauthenticatedCallsPerAddress() {
        ManagedChannel anonymous = connectAnonymously();
        for (int i = 0; i < Limits.ANONYMOUS_CALL_BURST; i++) {
            assertThat(checkHealth(anonymous)).isEqualTo(Status.Code.OK);
        }
        assertThat(checkHealth(anonymous)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(checkHealth(connectAnonymously())).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        ManagedChannel worker = connectAsWorker();
        assertThat(checkHealth(worker)).isEqualTo(Status.Code.OK);
        // A certificate does not allow faster guessing of join tokens.
        assertThat(enrol(worker)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(checkHealth(anonymous)).isEqualTo(Status.Code.OK);
        assertThat(enrol(worker)).isEqualTo(Status.Code.UNIMPLEMENTED);
    }

    private static Status.Code enrol(Channel channel) {
        return statusCodeOf(() -> EnrolmentGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS)
                .issueCertificate(IssueCertificateRequest.getDefaultInstance()));
    }

    /** Calls the filter directly, because thousands of handshakes would be slow. */
    @Test
    void limitsTheConnectionsOfAllOperators() {
        ServerTransportFilter filter = new AccessControl(state, wallTime::get, nanos::get).transportFilter();
        List<Attributes> open = new ArrayList<>();
        for (int i = 0; open.size() < Limits.OPERATOR_CONNECTIONS; i++) {
            Attributes connection = connectionOf("operator" + i);
            for (int j = 0; j < 50; j++) {
                open.add(filter.transportReady(connection));
            }
        }
        assertThat(open.getLast().toString()).doesNotContain("too many");

        Attributes excess = filter.transportReady(connectionOf("alice"));
        assertThat(excess.toString()).contains("too many connections from all operators: at most 2000");

        filter.transportTerminated(excess);
        filter.transportTerminated(open.getFirst());
        assertThat(filter.transportReady(connectionOf("alice")).toString()).doesNotContain("too many");
    }

    private Attributes connectionOf(String operator) {
        X509Certificate[] chain = {trust.operator(operator, OperatorRole.ADMIN).certificate()};
        SSLSession session = (SSLSession) Proxy.newProxyInstance(getClass().getClassLoader(),
                new Class<?>[]{SSLSession.class},
                (_, method, _) -> method.getName().equals("getPeerCertificates") ? chain : operator);
        return Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session).build();
    }

    @Test
    void limitsTheConnectionsPerCaller() {
        SslContext alice = trust.operator("alice", OperatorRole.ADMIN).grpcSslContext();
        for (int i = 0; i < Limits.CONNECTIONS_PER_PEER; i++) {
            assertThat(checkHealth(connect(alice))).isEqualTo(Status.Code.OK);
        }
        assertThat(checkHealth(connect(alice))).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(checkHealth(connectAsWorker())).isEqualTo(Status.Code.OK);
    }

    @Test
    @Timeout(60)
    void aRevocationEndsTheShellOfAClientThatDoesNotReadButAnExpiryDoesNot() throws Exception {
        TestOperator alice = trust.operator("alice", OperatorRole.ADMIN);
        var client = ControlGrpc.newBlockingV2Stub(connect(alice.grpcSslContext())).exec();
        client.write(ExecRequest.getDefaultInstance());
        BlockingCall<ExecRequest, TaskOutput> shell = shells.take();
        assertThat(shell.read()).isPresent();
        ClientCertificate.Builder record = ClientCertificate.newBuilder()
                .setKeyDigest(ByteString.copyFrom(Certificates.keyDigest(alice.certificate())));

        wallTime.set(Instant.now().plus(Duration.ofDays(400)));
        setCertificate(record);
        client.write(ExecRequest.getDefaultInstance());
        assertThat(shell.read()).isPresent();
        TaskOutput large = TaskOutput.newBuilder().setTrouble("x".repeat(1 << 20)).build();
        assertThatThrownBy(() -> {
            while (true) {
                shell.write(large, Duration.ofMillis(300));
            }
        }).hasMessageContaining("no data accepted");
        setCertificate(record.setRevoked(true));

        assertThatThrownBy(shell::read).hasMessageContaining("CANCELLED");
        assertThatThrownBy(() -> {
            while (client.read() != null) {
                // The status follows the output.
            }
        }).hasMessage("PERMISSION_DENIED: the certificate of alice was revoked");
        await().until(() -> !state.hasSubscriber("revocation"));
    }

    private void setCertificate(ClientCertificate.Builder certificate) {
        state.apply(Mutation.newBuilder().setPutCluster(state.current().cluster().orElseThrow().toBuilder()
                .clearClientCertificates().addClientCertificates(certificate)).build());
    }

    @Test
    @Timeout(60)
    void aCallThatEndsStopsWatchingForItsRevocation() throws Exception {
        var client = ControlGrpc
                .newBlockingV2Stub(connect(trust.operator("alice", OperatorRole.ADMIN).grpcSslContext())).exec();
        client.write(ExecRequest.getDefaultInstance());
        await().until(() -> state.hasSubscriber("revocation"));

        shells.take().complete();

        await().until(() -> !state.hasSubscriber("revocation"));
    }

    @Test
    void rejectsOversizedMessagesAndHeaders() {
        ManagedChannel admin = connect(trust.operator("alice", OperatorRole.ADMIN).grpcSslContext());
        assertThat(statusCodeOf(() -> ControlGrpc.newBlockingStub(admin)
                .listServices(ListServicesRequest.newBuilder().addNames("x".repeat(Limits.MESSAGE_BYTES)).build())))
                .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("large", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(Limits.HEADER_BYTES));
        assertThat(checkHealth(ClientInterceptors.intercept(admin, MetadataUtils.newAttachHeadersInterceptor(headers))))
                .isNotEqualTo(Status.Code.OK);
        assertThat(checkHealth(admin)).isEqualTo(Status.Code.OK);
    }

    @Test
    void onlyAFewBulkCallsThatCarryDataGetALargeWindow() throws Exception {
        state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("w1").setName("w1")).build());
        Duration blocked = Duration.ofMillis(300);
        Duration timeout = Duration.ofSeconds(30);
        var plain = DispatchGrpc.newBlockingV2Stub(connectAsWorker());
        var bulk = plain.withInterceptors(BulkCalls.interceptor());
        assertThat(writeUnread(plain.serveStream(), 1 << 20, blocked)).isFalse();
        assertThat(writeUnread(bulk.serveStream(), 1, timeout)).as("an idle call").isTrue();

        var first = bulk.serveStream();
        assertThat(writeUnread(first, BulkWindows.LARGE_BYTES, timeout)).isTrue();
        assertThat(writeUnread(first, 1 << 20, blocked)).isFalse();
        ManagedChannel other = connectAsWorker();
        for (int i = 1; i < Limits.BULK_WINDOWS; i++) {
            var call = DispatchGrpc.newBlockingV2Stub(other).withInterceptors(BulkCalls.interceptor()).serveStream();
            assertThat(writeUnread(call, 1 << 20, timeout)).isTrue();
        }
        assertThat(writeUnread(bulk.serveStream(), 1 << 20, blocked)).isFalse();

        first.cancel("frees its window", null);
        assertThat(writeUnread(bulk.serveStream(), 1 << 20, timeout)).isTrue();
    }

    @Test
    void aNodeGrantsALargeWindowToACallThatItHasBegunToRead() throws Exception {
        state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("w1").setName("w1")).build());
        ManagedChannel channel = new BulkWindows(1).dial("127.0.0.1:" + server.port(),
                GrpcTls.client(new NodeTls(trust.credentials("w1", NodeRole.WORKER))));
        channels.add(channel);
        var node = DispatchGrpc.newBlockingV2Stub(channel).serveStream();
        BlockingCall<AgentStreamMessage, TaskInput> manager =
                Objects.requireNonNull(accepted.poll(30, TimeUnit.SECONDS));
        TaskInput input = TaskInput.newBuilder().setData(ByteString.copyFrom(new byte[16 << 10])).build();

        for (int written = 0; written < BulkWindows.LARGE_BYTES; written += input.getData().size()) {
            manager.write(input, Duration.ofSeconds(30));
            if (written < 1 << 20) {
                assertThat(node.read()).isEqualTo(input);
            }
        }
    }

    /** Returns false if flow control blocks a write for the whole timeout. */
    private static boolean writeUnread(BlockingClientCall<AgentStreamMessage, TaskInput> call, int bytes,
            Duration timeout) throws StatusException, InterruptedException {
        ByteString data = ByteString.copyFrom(new byte[16 << 10]);
        var message = AgentStreamMessage.newBuilder().setBlob(BlobChunk.newBuilder().setData(data)).build();
        try {
            for (int written = 0; written < bytes; written += data.size()) {
                assertThat(call.write(message, timeout.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
            }
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    /** Both calls use the same connection, which was opened while the certificate was valid. */
    @Test
    void rejectsAnOperatorOnceTheCertificateExpires() {
        TestOperator alice = trust.operator("alice", OperatorRole.ADMIN, Duration.ofHours(2), Instant.now());
        ManagedChannel channel = connect(alice.grpcSslContext());
        assertThat(checkHealth(channel)).isEqualTo(Status.Code.OK);
        wallTime.set(Instant.now().plus(Duration.ofHours(3)));
        assertThat(checkHealth(channel)).isEqualTo(Status.Code.UNAUTHENTICATED);
    }

    @Test
    void closesAConnectionOnHandshakeTimeout() throws IOException {
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            silent.setSoTimeout((int) Limits.HANDSHAKE_TIMEOUT.multipliedBy(6).toMillis());
            assertThat(silent.getInputStream().read()).isEqualTo(-1);
        }
    }
}
