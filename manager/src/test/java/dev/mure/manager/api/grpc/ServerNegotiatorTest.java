package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.ManagerConnection;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Overloads the threads for handshakes, over real TLS. */
@Timeout(60)
class ServerNegotiatorTest {

    private final TestTrust trust = new TestTrust("0cluster00000000000000000");
    private final List<ManagedChannel> channels = new ArrayList<>();

    @Test
    void whileHandshakesQueueOldConnectionsAreServedAndNewOnesClosed() throws Exception {
        AtomicLong nanos = new AtomicLong();
        CountDownLatch release = new CountDownLatch(1);
        HandshakeExecutor handshakes = new HandshakeExecutor(1, nanos::get);
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ServerNegotiator.credentials(GrpcTls.server(tls("m1", NodeRole.MANAGER)), handshakes))
                .addService(new HealthStatusManager().getHealthService()).build().start();
        try (handshakes) {
            ManagedChannel established = connect(server);
            check(established).get();
            CountDownLatch blocked = new CountDownLatch(1);
            handshakes.execute(() -> {
                blocked.countDown();
                Uninterruptibles.awaitUninterruptibly(release);
            });
            blocked.await();
            Future<HealthCheckResponse> queued = check(connect(server));
            await().until(() -> {
                nanos.addAndGet(Duration.ofSeconds(2).toNanos());
                return handshakes.isOverloaded();
            });

            assertThat(check(established).get().getStatus()).isEqualTo(ServingStatus.SERVING);
            assertThatThrownBy(check(connect(server))::get).hasMessageContaining("UNAVAILABLE");
            assertThat(queued).isNotDone();

            release.countDown();
            assertThat(queued.get().getStatus()).isEqualTo(ServingStatus.SERVING);
            assertThat(check(connect(server)).get().getStatus()).isEqualTo(ServingStatus.SERVING);
        } finally {
            release.countDown();
            channels.forEach(ManagedChannel::shutdownNow);
            server.shutdownNow();
        }
    }

    private ManagedChannel connect(Server server) {
        channels.add(ManagerConnection
                .channelBuilder("127.0.0.1:" + server.getPort(), GrpcTls.client(tls("w1", NodeRole.WORKER)))
                .overrideAuthority(NodeRole.MANAGER.unit()).build());
        return channels.getLast();
    }

    private NodeTls tls(String nodeId, NodeRole role) {
        return new NodeTls(trust.credentials(nodeId, role));
    }

    private static Future<HealthCheckResponse> check(ManagedChannel channel) {
        return HealthGrpc.newFutureStub(channel).check(HealthCheckRequest.getDefaultInstance());
    }
}
