package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Route;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerReachabilityTest {

    private static final MeshNode PEER = MeshNode.newBuilder().setNodeId("n2")
            .setPublicKey(ByteString.copyFromUtf8("key")).setAddress("10.0.0.2:7373").build();

    private final PeerReachability peers = new PeerReachability();

    /** A sample is the time in seconds, the latest handshake, and the bytes received and sent. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            just joined              | 0 0 0 148, 19 0 0 592                              | false
            never a handshake        | 0 0 0 148, 20 0 0 740                              | true
            repaired                 | 0 0 0 148, 20 0 0 740, 30 7 92 920                 | false
            only sends keep-alives   | 0 7 92 180, 100 7 92 308, 205 7 92 436             | false
            one-way stream           | 0 7 92 0, 10 7 92 900, 20 7 124 1800, 30 7 124 2700 | false
            data is not acknowledged | 0 7 92 0, 10 7 92 900, 30 7 92 1500                | true
            only receives            | 0 7 92 0, 210 7 900 900, 230 7 1500 1300           | true
            agent was suspended      | 0 7 92 0, 100 7 92 900                             | false
            wall clock was set back  | 0 700 92 0, 120 7 184 200, 240 7 216 232           | false
            interface was recreated  | 0 7 9000 9000, 10 0 0 148, 30 9 92 180             | false
            """)
    void detectsUnreachablePeers(String description, String samples, boolean unreachable) {
        boolean reported = false;
        for (String sample : samples.split(", ")) {
            reported = isReported(PEER, sample);
        }
        assertThat(reported).as(description).isEqualTo(unreachable);
    }

    @Test
    void ignoresANodeThatIsDownAndWaitsAfterItsReturn() {
        Route down = Route.newBuilder().setUnreadyNodeId("n2").build();
        assertThat(isReported(PEER, "0 0 0 0")).isFalse();
        assertThat(isReported(PEER, "600 0 0 9000", down)).isFalse();
        assertThat(isReported(PEER, "610 0 0 9000")).isFalse();
        assertThat(isReported(PEER, "630 0 0 9000")).isTrue();
    }

    @Test
    void aPeerIsDeadOncePerLifetimeOfASessionAndStaysUnreachable() {
        List<Long> deadAt = new ArrayList<>();
        for (long second = 0; second <= 500; second += 10) {
            // The link fails at once. Removing the peer resets its counters.
            String counters = deadAt.isEmpty() ? " 7 100 " + second * 100 : " 0 0 148";
            assertThat(isReported(PEER, second + counters)).as("after %d s", second).isEqualTo(second >= 30);
            if (!peers.takeDeadPeers(TimeUnit.SECONDS.toNanos(second)).isEmpty()) {
                deadAt.add(second);
            }
        }
        assertThat(deadAt).containsExactly(210L, 430L);
    }

    @Test
    void waitsAgainAfterAKeyChange() {
        assertThat(isReported(PEER, "0 0 0 0")).isFalse();
        assertThat(isReported(PEER.toBuilder().setPublicKey(ByteString.copyFromUtf8("new")).build(), "20 0 0 0"))
                .isFalse();
    }

    private boolean isReported(MeshNode peer, String sample, Route... routes) {
        String[] timeAndCounters = sample.split(" ", 2);
        String dump =
                "private public 7373 off\n" + Base64.getEncoder().encodeToString(peer.getPublicKey().toByteArray())
                        + " (none) 10.0.0.2:7373 10.127.240.2/32,10.64.4.0/25 " + timeAndCounters[1] + " 25\n";
        long nanos = TimeUnit.SECONDS.toNanos(Long.parseLong(timeAndCounters[0]));
        Mesh mesh = Mesh.newBuilder().addNodes(peer).build();
        List<MeshNode> ready = new NetworkTable(mesh, List.of(routes)).readyNodes();
        return peers.update(ready, WireGuardDump.parse(dump.replace(' ', '\t')), nanos).contains("n2");
    }
}
