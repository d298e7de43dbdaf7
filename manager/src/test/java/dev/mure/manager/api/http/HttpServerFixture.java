package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.manager.api.grpc.AccessControl;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests of the HTTP server: real Jetty on a Unix socket and on TCP, with the Connect bridge and the
 * Docker API in front of real services.
 */
abstract class HttpServerFixture {

    static final TestOperator ADMIN = InMemoryManager.TRUST.operator("alice", OperatorRole.ADMIN);
    static final TestOperator READER = InMemoryManager.TRUST.operator("bob", OperatorRole.READ_ONLY);

    static final int LARGE_BODY_BYTES = 8 << 20;

    @TempDir
    Path directory;

    InMemoryManager manager;
    private InProcessChannel inProcessChannel;
    HttpApiServer server;
    Optional<String> notReadyReason = Optional.empty();
    /** Runs before each call of the Control API, with the name of its method. */
    volatile Consumer<String> beforeCall = _ -> {};
    private final HttpTimeouts timeouts;
    final CountDownLatch requestArrived = new CountDownLatch(1);

    HttpServerFixture(HttpTimeouts timeouts) {
        this.timeouts = timeouts;
    }

    HttpServerFixture() {
        this(HttpTimeouts.DEFAULT);
    }

    @BeforeEach
    void setUp() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        AccessControl access = new AccessControl(manager.state, InstantSource.system(), System::nanoTime);
        inProcessChannel = new InProcessChannel(List.of(ServerInterceptors.interceptForward(manager.services.getFirst(),
                AccessControl.callerFromHeader(), access.revocation(), new CallObserver())));
        HttpAuthentication authentication = new HttpAuthentication(access);
        server = new HttpApiServer(new HttpApiServer.Socket(directory.resolve("mure.sock"), Optional.empty()),
                Optional.of(new HttpApiServer.Tcp(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        new NodeTls(InMemoryManager.TRUST.credentials("m1", NodeRole.MANAGER)).serverContext())),
                timeouts,
                List.of(new ProbeHandler(),
                        new ConnectBridge(inProcessChannel, authentication, manager.budget, timeouts),
                        new DockerApiHandler(inProcessChannel, authentication, new DockerApi(new Random(1)),
                                manager.budget, timeouts),
                        new HealthHandler(() -> notReadyReason),
                        new MetricsHandler("/metrics", authentication, manager.budget, () -> {
                            throw new AssertionError("no test may get the metrics");
                        })));
        server.start();
    }

    /**
     * Signals each request's arrival and leaves it to the next handler, except for {@code /long}, whose response is
     * larger than the socket buffers.
     */
    private final class ProbeHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            requestArrived.countDown();
            if (Request.getPathInContext(request).equals("/long")) {
                response.getHeaders().put("Content-Length", LARGE_BODY_BYTES);
                response.write(true, ByteBuffer.allocate(LARGE_BODY_BYTES), callback);
                return true;
            }
            return false;
        }
    }

    private final class CallObserver implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                ServerCallHandler<Q, R> next) {
            beforeCall.accept(Objects.requireNonNull(call.getMethodDescriptor().getBareMethodName()));
            return next.startCall(call, headers);
        }
    }

    @AfterEach
    void tearDown() {
        server.close();
        inProcessChannel.close();
        manager.close();
    }

    SocketAddress unixAddress() {
        return UnixDomainSocketAddress.of(directory.resolve("mure.sock"));
    }

    InetSocketAddress tcpAddress() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), server.tcpPort());
    }

    RawHttp connectAs(TestOperator operator) throws IOException {
        return new RawHttp(tcpAddress(), operator.jdkSslContext());
    }

    RawHttp.FullResponse send(String method, String path, String body) throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send(method, path, body.isEmpty() ? "" : "application/json", utf8(body));
            RawHttp.Head head = client.readHead();
            return new RawHttp.FullResponse(head.status(), head.headers(), client.readBody(head));
        }
    }

    JsonElement get(String path) throws IOException {
        RawHttp.FullResponse response = send("GET", path, "");
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        assertThat(response.headers()).containsEntry("content-type", "application/json");
        return JsonParser.parseString(response.text());
    }

    String createService(String name) throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            byte[] request =
                    CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis(name, "redis:3.0.6")).build()
                            .toByteArray();
            return CreateServiceResponse
                    .parseFrom(client.post("/mure.v1.Control/CreateService", "application/proto", request).body())
                    .getId();
        }
    }

    static byte[] envelope(byte[] message) {
        return StreamFrame.of(StreamFrame.MESSAGE, message).array();
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
