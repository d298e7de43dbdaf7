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
@Tag("long-2")
class PeerConnectionsTest {

    /** More attempts than gRPC would make in the same time with its own backoff, which grows to two minutes. */
    private static final int TRIES = 30;

    @TempDir
    Path dir;

    @Test
    void aMemberThatIsAwayIsTriedAgainAndAgainSoThatItVotesAsSoonAsItIsBack() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            List<RaftMember> away = cluster.followers();
            int port = cluster.settingsOf(away.getFirst()).port();
            away.forEach(cluster::stop);

            int tries = 0;
            try (ServerSocket inItsPlace = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
                inItsPlace.setSoTimeout((int) TestCluster.TIMEOUT.toMillis());
                long end = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
                while (tries < TRIES && System.nanoTime() < end) {
                    inItsPlace.accept().close();
                    tries++;
                }
            }
            assertThat(tries).isEqualTo(TRIES);
        }
    }
}
