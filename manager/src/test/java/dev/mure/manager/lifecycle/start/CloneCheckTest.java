package dev.mure.manager.lifecycle.start;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.node.RandomId;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.Node;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the check at startup against a real gRPC server. */
class CloneCheckTest {

    private static final String LOOPBACK = "127.0.0.1";

    private final SecureRandom random = new SecureRandom();
    private final String nodeId = RandomId.next(random);
    private final Instant longAgo = Instant.now().minus(CertificateAuthority.NODE_LIFETIME).minusSeconds(1);
    private final Credentials stored = credentials(nodeId, Instant.now());
    private final int port = FreePorts.next();
    private final ManagerOptions options = new ManagerOptions(Path.of("data"), "m1", Optional.empty(), LOOPBACK, port,
            1,
            Optional.empty(), List.of(), Optional.empty(), Optional.empty(), 150, 10_000, false, false, List.of(),
            Optional.empty(), false, Optional.empty(), Node.Availability.AVAILABILITY_UNSPECIFIED);

    @Test
    void failsOnlyIfTheServerIsTheSameNode() throws Exception {
        assertThatCode(() -> CloneCheck.requireAbsent(options, credentials(nodeId, Instant.now())))
                .as("nothing listens").doesNotThrowAnyException();
        Server original = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), port))
                .sslContext(GrpcTls.server(new NodeTls(credentials(nodeId, Instant.now())))).build().start();
        try {
            assertThatThrownBy(() -> CloneCheck.requireAbsent(options, credentials(nodeId, longAgo)))
                    .as("a copy whose certificate has expired").isInstanceOf(StartupException.class)
                    .hasMessageContaining("m1 already runs at 127.0.0.1:" + port);
            assertThatCode(() -> CloneCheck.requireAbsent(options, credentials(RandomId.next(random), Instant.now())))
                    .as("another manager has the address").doesNotThrowAnyException();
        } finally {
            original.shutdownNow();
        }
    }

    @Test
    @Timeout(4)
    void givesUpOnAServerThatStaysSilent() throws Exception {
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.ofLiteral(LOOPBACK))) {
            assertThatCode(() -> CloneCheck.requireAbsent(options, stored)).doesNotThrowAnyException();
        }
    }

    @Test
    @Timeout(4)
    void givesUpOnALookupThatHangs() {
        CompletableFuture<InetAddress> answer = new CompletableFuture<>();
        try {
            assertThatCode(() -> CloneCheck.requireAbsent(options, stored, answer::join)).doesNotThrowAnyException();
        } finally {
            answer.cancel(false);
        }
    }

    private Credentials credentials(String node, Instant issued) {
        return InMemoryManager.TRUST.credentials(node, NodeRole.MANAGER, issued);
    }
}
