package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
@Tag("raft")
class PeerConnectionsTest {

    /** More attempts than gRPC would make in the same time with its own backoff, which grows to two minutes. */
    private static final int ATTEMPTS = 30;

    @TempDir
    Path dir;

    @Test
    void reconnectsWithoutBackoffSoThatAReturningMemberVotesPromptly() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            List<RaftMember> offline = cluster.followers();
            int port = cluster.settingsOf(offline.getFirst()).port();
            offline.forEach(cluster::stop);

            int attempts = 0;
            try (ServerSocket standIn = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
                standIn.setSoTimeout((int) TestCluster.TIMEOUT.toMillis());
                long deadline = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
                while (attempts < ATTEMPTS && System.nanoTime() < deadline) {
                    standIn.accept().close();
                    attempts++;
                }
            }
            assertThat(attempts).isEqualTo(ATTEMPTS);
        }
    }
}
