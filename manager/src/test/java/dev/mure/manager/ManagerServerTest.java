package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.node.DataDirectory;
import dev.mure.node.RandomId;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManagerServerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final SecureRandom random = new SecureRandom();

    /** No other manager could sign it, and the manager's own gRPC server rejects the expired certificate too. */
    @Test
    void singleManagerReissuesItsOwnExpiredCertificate(@TempDir Path dir) throws Exception {
        DataDirectory directory = DataDirectory.open(dir);
        String nodeId = directory.nodeId(random);
        String clusterId = RandomId.next(random);
        Instant longAgo = Instant.now().minus(CertificateAuthority.NODE_LIFETIME).minusSeconds(10);
        ManagerEnrolment.Enrolled bootstrapped =
                new NewCluster(directory, "m1", false, random).bootstrap(clusterId, nodeId, longAgo);
        NodeTls tls = new NodeTls(bootstrapped.credentials());
        assertThat(tls.credentials().isValidAt(Instant.now())).isFalse();
        RunningManager manager = RunningManager.start(directory, tls, bootstrapped.keys(), clusterId, nodeId, random);
        try {
            Awaitility.await().atMost(TIMEOUT).until(() -> tls.credentials().isValidAt(Instant.now()));
            Credentials renewed = tls.credentials();
            assertThat(renewed.identity().nodeId()).isEqualTo(nodeId);
            assertThat(renewed.identity().role()).isEqualTo(NodeRole.MANAGER);
            assertThat(new CredentialFile(directory).read()).contains(renewed);
        } finally {
            manager.stop();
        }
    }

    /** A signal may arrive while the manager is already stopping because its node was demoted. */
    @Test
    void stopMayBeCalledConcurrently(@TempDir Path dir) throws Exception {
        RunningManager manager = RunningManager.start(dir);
        Callable<Boolean> stop = () -> {
            manager.stop();
            return true;
        };
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Boolean> stopped : threads.invokeAll(List.of(stop, stop))) {
                assertThat(stopped).succeedsWithin(TIMEOUT);
            }
        }
    }
}
