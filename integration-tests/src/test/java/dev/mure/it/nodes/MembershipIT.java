package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how managers join a cluster. */
@Tag("long")
@Tag("nodes")
class MembershipIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(2, 0));

    @Test
    void joinsThroughAFollowerAndIgnoresBootstrapFlagsOnRestart() {
        ClusterHarness cluster = SHARED.get();
        String clusterId = cluster.reader().cluster().getCluster().getId();
        ManagerNode third = cluster.addManager("--join", cluster.follower().address());
        third.process().start();
        cluster.awaitReady();

        third = restartWith(third, "--init");
        third = restartWith(third, "--join", "127.0.0.1:1");
        assertThat(cluster.control().nodes()).hasSize(3);
        assertThat(third.reader().staleCluster().getCluster().getId()).isEqualTo(clusterId);
    }

    private static ManagerNode restartWith(ManagerNode manager, String... flags) {
        ClusterHarness cluster = SHARED.get();
        manager.process().terminate();
        int logOffset = manager.process().log().length();
        ManagerNode restarted = cluster.withFlags(manager, flags);
        restarted.process().start();
        await("one line about " + flags[0]).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    List<String> lines = restarted.process().log().substring(logOffset).lines()
                            .filter(line -> line.contains(flags[0])).toList();
                    assertThat(lines).singleElement().asString().contains("ignored");
                });
        cluster.awaitReady();
        return restarted;
    }
}
