package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import dev.mure.features.MethodRules;
import dev.mure.manager.api.common.BytesMarshaller;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OperatorRole;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.Callers;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.PutNode;
import dev.mure.v1.RevokedKey;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Calls every method as every kind of caller over real TLS, and compares the results with the table in
 * docs/developers/access.md.
 */
class AccessMatrixTest {

    private static final Path DOCUMENT = Path.of("../docs/developers/access.md");
    private static final String REMOVED = "gone";
    private static final Set<Status.Code> DENIED_CODES =
            EnumSet.of(Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED);
    private static final String CLUSTER = "0cluster00000000000000000";
    private static final List<ServiceDescriptor> MURE_SERVICES =
            List.of(ControlGrpc.getServiceDescriptor(), DispatchGrpc.getServiceDescriptor(),
                    PeerGrpc.getServiceDescriptor(), EnrolmentGrpc.getServiceDescriptor());

    private final TestTrust trust = new TestTrust(CLUSTER);
    private final FakeState state = new FakeState();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Credentials demoted = trust.credentials("d1", NodeRole.MANAGER);
    private GrpcServer server;

    @BeforeEach
    void setUp() throws IOException {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER).setTrust(trust.toClusterTrust())
                        .addRevokedKeys(RevokedKey.newBuilder()
                                .setKeyDigest(ByteString.copyFrom(demoted.keyDigest()))))
                .build());
        for (String node : List.of("m1", "w1", "d1", REMOVED)) {
            state.apply(Mutation.newBuilder()
                    .setPutNode(PutNode.newBuilder().setId(node).setAvailability(Node.Availability.ACTIVE))
                    .build());
        }
        state.apply(Mutation.newBuilder().setRemoveNode(REMOVED).build());
        // A second passes between any two calls, so that the rate limit of anonymous callers never applies.
        AtomicLong nanos = new AtomicLong();
        AccessControl access =
                new AccessControl(state, InstantSource.system(), () -> nanos.addAndGet(TimeUnit.SECONDS.toNanos(1)));
        server = new GrpcServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), GrpcTls.server(tls("m1")),
                access, ResponseBudget.ofHeap(), Optional::empty, stubServices(MURE_SERVICES));
        server.start();
    }

    @AfterEach
    void tearDown() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.close();
    }

    @Test
    void everyCallIsAllowedOrDeniedAsDocumented() throws Exception {
        Map<String, Channel> callers = new LinkedHashMap<>();
        callers.put("nobody", connect(GrpcTls.joiningClient(trust.token(NodeRole.WORKER))));
        callers.put("worker", connect(GrpcTls.client(new NodeTls(trust.credentials("w1", NodeRole.WORKER)))));
        callers.put("manager", connect(GrpcTls.client(tls("m1"))));
        callers.put("demoted manager", connect(GrpcTls.client(new NodeTls(demoted))));
        callers.put("removed worker",
                connect(GrpcTls.client(new NodeTls(trust.credentials(REMOVED, NodeRole.WORKER)))));
        callers.put("removed manager", connect(GrpcTls.client(tls(REMOVED))));
        callers.put("admin", connect(trust.operator("alice", OperatorRole.ADMIN).grpcSslContext()));
        callers.put("read-only", connect(trust.operator("bob", OperatorRole.READ_ONLY).grpcSslContext()));

        Map<String, String> accessTable = readAccessTable(List.copyOf(callers.keySet()));
        Set<String> rows = new HashSet<>();
        for (ServiceDescriptor service : MURE_SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                String row = MethodRules.callers(MethodSchema.of(method)).name();
                rows.add(row);
                assertThat(accessRow(callers, method)).as(method.getFullMethodName()).isEqualTo(accessTable.get(row));
            }
        }
        assertThat(rows).isEqualTo(accessTable.keySet());
        assertThat(accessRow(callers, HealthGrpc.getCheckMethod()))
                .isEqualTo(accessTable.get(Callers.CALLERS_ALL.name()));
        assertThat(accessRow(callers, HealthGrpc.getWatchMethod()))
                .isEqualTo("no | yes | yes | yes | no | no | yes | yes");
        for (MethodDescriptor<?, ?> reflection : List.of(ServerReflectionGrpc.getServerReflectionInfoMethod(),
                io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServerReflectionInfoMethod())) {
            assertThat(accessRow(callers, reflection)).isEqualTo(accessTable.get(Callers.CALLERS_READERS.name()));
        }
    }

    /** A method is closed to deployers until both its schema and the document name them. */
    @Test
    void aDeployerMayCallOnlyTheDocumentedMethods() throws Exception {
        Channel deployer = connect(trust.operator("ci", OperatorRole.DEPLOY).grpcSslContext());
        Metadata headers = new Caller(Caller.Kind.DEPLOYER, "", "ci", ByteString.copyFromUtf8("key")).headers();
        headers.put(LeaderClient.FORWARDED, "1");
        Channel forwarded = ClientInterceptors.intercept(connect(GrpcTls.client(tls("m1"))),
                MetadataUtils.newAttachHeadersInterceptor(headers));
        String documented = Files.readAllLines(DOCUMENT).stream()
                .filter(line -> line.startsWith("Deployers may call")).findFirst().orElseThrow();
        List<ServiceDescriptor> services = new ArrayList<>(MURE_SERVICES);
        services.add(ServerReflectionGrpc.getServiceDescriptor());
        services.add(io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor());

        for (ServiceDescriptor service : services) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                boolean allowed = documented.contains("`" + method.getBareMethodName() + "`")
                        || AccessTable.allows(Caller.Kind.NOBODY, method.getFullMethodName());
                assertThat(List.of(accessCell(deployer, method), accessCell(forwarded, method)))
                        .as(method.getFullMethodName()).containsOnly(allowed ? "yes" : "no");
            }
        }
        assertThat(accessCell(deployer, HealthGrpc.getWatchMethod())).isEqualTo("no");
    }

    /** The original client should retry on another manager, and must not get a permission error for its own request. */
    @Test
    void rejectsARequestForwardedByADemotedManagerAsNotLeading() {
        Metadata headers = new Metadata();
        headers.put(LeaderClient.FORWARDED, "1");
        headers.put(Caller.HEADER, Caller.LOCAL_OPERATOR.headerValue());
        Channel demotedManager = ClientInterceptors.intercept(connect(GrpcTls.client(new NodeTls(demoted))),
                MetadataUtils.newAttachHeadersInterceptor(headers));

        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> ControlGrpc.newBlockingStub(demotedManager)
                        .createService(CreateServiceRequest.getDefaultInstance()))
                .satisfies(
                        e -> assertThat(Statuses.isNotLeading(e.getStatus(), Objects.requireNonNull(e.getTrailers())))
                                .as("%s", e).isTrue());
    }

    private static String accessRow(Map<String, Channel> callers, MethodDescriptor<?, ?> method) {
        return callers.values().stream().map(caller -> accessCell(caller, method)).collect(Collectors.joining(" | "));
    }

    /** Parses the access table: maps each {@code CALLERS_*} value to the cells of its row. */
    private static Map<String, String> readAccessTable(List<String> callers) throws IOException {
        List<String> lines = Files.readAllLines(DOCUMENT);
        assertThat(lines).contains("| Callers | " + String.join(" | ", callers) + " |");
        return lines.stream().filter(line -> line.startsWith("| `CALLERS_")).map(line -> line.split("`", 3))
                .collect(Collectors.toMap(parts -> parts[1],
                        parts -> parts[2].substring(" | ".length(), parts[2].length() - " |".length())));
    }

    private static String accessCell(Channel caller, MethodDescriptor<?, ?> method) {
        return DENIED_CODES.contains(call(caller, method)) ? "no" : "yes";
    }

    private static Status.Code call(Channel caller, MethodDescriptor<?, ?> method) {
        try {
            // The first response is enough; some calls would keep streaming.
            boolean _ = ClientCalls.blockingServerStreamingCall(caller, asRawMethod(method),
                    CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS), new byte[0]).hasNext();
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            // Only a call that reached its handler or was rejected is conclusive.
            assertThat(e.getStatus().getCode()).as("%s: %s", method.getFullMethodName(), e)
                    .isNotIn(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED,
                            Status.Code.UNKNOWN);
            return e.getStatus().getCode();
        }
    }

    private NodeTls tls(String manager) {
        return new NodeTls(trust.credentials(manager, NodeRole.MANAGER));
    }

    private Channel connect(SslContext tls) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget("dns:///127.0.0.1:" + server.port())
                        .sslContext(tls)
                        .overrideAuthority(NodeRole.MANAGER.unit())
                        .build();
        channels.add(channel);
        return channel;
    }

    /** Builds stubs of the given services, whose handlers only report that they were reached. */
    private static List<ServerServiceDefinition> stubServices(List<ServiceDescriptor> services) {
        List<ServerServiceDefinition> definitions = new ArrayList<>();
        for (ServiceDescriptor service : services) {
            ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service.getName());
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                builder.addMethod(asRawMethod(method), (call, headers) -> {
                    call.close(Status.ABORTED.withDescription("reached"), new Metadata());
                    return new ServerCall.Listener<>() {};
                });
            }
            definitions.add(builder.build());
        }
        return definitions;
    }

    private static MethodDescriptor<byte[], byte[]> asRawMethod(MethodDescriptor<?, ?> method) {
        return BytesMarshaller.of(method, MethodDescriptor.MethodType.SERVER_STREAMING).toBuilder()
                .setSchemaDescriptor(method.getSchemaDescriptor()).build();
    }
}
