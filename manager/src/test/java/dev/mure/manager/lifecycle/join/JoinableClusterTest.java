package dev.mure.manager.lifecycle.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.AdmitManagerResponse;
import dev.mure.v1.PeerGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the admission of a joining manager. */
@Timeout(60)
class JoinableClusterTest {

    private static final String CLUSTER = "c".repeat(25);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Simulates an upgrade in which the first new manager joins a leader of the previous version. */
    @Test
    void joinsALeaderWhoseVersionHasNoDataKeys() throws Exception {
        TestTrust trust = new TestTrust(CLUSTER);
        BlockingQueue<AdmitManagerRequest> admitted = new LinkedBlockingQueue<>();
        Server leader = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .sslContext(GrpcTls.server(new NodeTls(trust.credentials("m1", NodeRole.MANAGER))))
                .addService(new PeerGrpc.PeerImplBase() {
                    @Override
                    public void admitManager(AdmitManagerRequest request,
                            StreamObserver<AdmitManagerResponse> responseObserver) {
                        admitted.add(request);
                        responseObserver.onNext(AdmitManagerResponse.getDefaultInstance());
                        responseObserver.onCompleted();
                    }
                })
                .build()
                .start();
        DataKeys keys = new DataKeys(KeyRing.empty(CLUSTER), KeyLock.NONE, (ring, lock) -> {}, trust.random);
        try (ManagerChannels channels = new ManagerChannels(
                GrpcTls.client(new NodeTls(trust.credentials("m2", NodeRole.MANAGER))), System::nanoTime)) {
            new JoinableCluster(channels, List.of("127.0.0.1:" + leader.getPort())).admit(
                    AdmitManagerRequest.newBuilder().setClusterId(CLUSTER).setNodeId("m2").build(), keys, TIMEOUT,
                    new CompletableFuture<>());
        } finally {
            leader.shutdownNow();
        }
        assertThat(admitted).extracting(AdmitManagerRequest::getNodeId).containsExactly("m2");
    }
}
