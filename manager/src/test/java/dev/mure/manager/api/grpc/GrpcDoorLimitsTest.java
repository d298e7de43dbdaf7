package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OperatorRole;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.Mutation;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the rate, connection and size limits of the gRPC server, over real TLS. Time advances only when a test advances
 * it.
 */
class GrpcDoorLimitsTest {

    private static final String CLUSTER = "0cluster00000000000000000";

    private final TestTrust trust = new TestTrust(CLUSTER);
    private final FakeState state = new FakeState();
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicReference<Instant> wallTime = new AtomicReference<>(Instant.now());
    private final List<ManagedChannel> channels = new ArrayList<>();
    private GrpcServer door;

    @BeforeEach
    void open() throws IOException {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER).setTrust(trust.inState()))
                .build());
        InstantSource clock = wallTime::get;
        door = new GrpcServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                GrpcTls.server(new NodeTls(trust.credentials("m1", NodeRole.MANAGER))),
                new AccessControl(state, clock, nanos::get), Optional::empty,
                List.of(new ControlGrpc.ControlImplBase() {}.bindService(),
                        new EnrolmentGrpc.EnrolmentImplBase() {}.bindService()));
        door.start();
    }

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        door.close();
    }

    private ManagedChannel connect(SslContext tls) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget("dns:///127.0.0.1:" + door.port())
                        .sslContext(tls)
                        .overrideAuthority(NodeRole.MANAGER.unit())
                        .build();
        channels.add(channel);
        return channel;
    }

    private ManagedChannel nobody() {
        return connect(GrpcTls.joiningClient(trust.token(NodeRole.WORKER)));
    }

    private ManagedChannel worker() {
        return connect(GrpcTls.client(new NodeTls(trust.credentials("w1", NodeRole.WORKER))));
    }

    private static Status.Code check(Channel channel) {
        return code(() -> HealthGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS)
                .check(HealthCheckRequest.getDefaultInstance()));
    }

    private static Status.Code code(Runnable call) {
        try {
            call.run();
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    @Test
    void hearsAnAddressWithoutACertificateOnlySoOften() {
        ManagedChannel nobody = nobody();
        for (int i = 0; i < Limits.ANONYMOUS_CALL_BURST; i++) {
            assertThat(check(nobody)).isEqualTo(Status.Code.OK);
        }
        assertThat(check(nobody)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(check(nobody())).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        ManagedChannel worker = worker();
        assertThat(check(worker)).isEqualTo(Status.Code.OK);
        // A certificate does not allow faster guessing of join tokens.
        assertThat(enrol(worker)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(check(nobody)).isEqualTo(Status.Code.OK);
        assertThat(enrol(worker)).isEqualTo(Status.Code.UNIMPLEMENTED);
    }

    private static Status.Code enrol(Channel channel) {
        return code(() -> EnrolmentGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS)
                .issueCertificate(IssueCertificateRequest.getDefaultInstance()));
    }

    @Test
    void servesOnlySoManyConnectionsOfOne() {
        SslContext alice = trust.operator("alice", OperatorRole.ADMIN).grpc();
        for (int i = 0; i < Limits.CONNECTIONS_PER_PEER; i++) {
            assertThat(check(connect(alice))).isEqualTo(Status.Code.OK);
        }
        assertThat(check(connect(alice))).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(check(worker())).isEqualTo(Status.Code.OK);
    }

    @Test
    void refusesMessagesAndHeadersThatAreTooLarge() {
        ManagedChannel admin = connect(trust.operator("alice", OperatorRole.ADMIN).grpc());
        assertThat(code(() -> ControlGrpc.newBlockingStub(admin)
                .listServices(ListServicesRequest.newBuilder().addNames("x".repeat(Limits.MESSAGE_BYTES)).build())))
                .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("large", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(Limits.HEADER_BYTES));
        assertThat(check(ClientInterceptors.intercept(admin, MetadataUtils.newAttachHeadersInterceptor(headers))))
                .isNotEqualTo(Status.Code.OK);
        assertThat(check(admin)).isEqualTo(Status.Code.OK);
    }

    /** Both calls use the same connection, which was opened while the certificate was valid. */
    @Test
    void hearsAnOperatorOnlyAsLongAsTheCertificateIsGood() {
        TestOperator alice = trust.operator("alice", OperatorRole.ADMIN, Duration.ofHours(2), Instant.now());
        ManagedChannel channel = connect(alice.grpc());
        assertThat(check(channel)).isEqualTo(Status.Code.OK);
        wallTime.set(Instant.now().plus(Duration.ofHours(3)));
        assertThat(check(channel)).isEqualTo(Status.Code.UNAUTHENTICATED);
    }

    @Test
    void endsAConnectionThatDoesNotShakeHands() throws IOException {
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), door.port())) {
            silent.setSoTimeout((int) Limits.HANDSHAKE_TIMEOUT.multipliedBy(6).toMillis());
            assertThat(silent.getInputStream().read()).isEqualTo(-1);
        }
    }
}
