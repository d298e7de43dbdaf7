package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Rotates the cluster's root certificate under load, while an agent is down, and kills the leader during the rotation.
 */
@Tag("long")
@Tag("security")
class RootRotationIT {

    private static final int REPLICAS = 3;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(new ClusterShape(3, 2, true));

    @Test
    void nodesMoveToTheNewRootAndAnOfflineNodeRejoinsWithAToken() {
        ClusterHarness cluster = SHARED.get();
        cluster.cli().run("node", "update", "--availability", "drain", "a2").succeeded();
        cluster.control().create(Specs.service("web", "steered:1", REPLICAS));
        ObservedService web = new ObservedService(cluster, "web");
        web.awaitRunning(1, REPLICAS);
        Map<String, SortedSet<Long>> before = web.processes();
        String oldRoot = cluster.cli().run("swarm", "ca").succeeded();
        MureProcess offline = cluster.agent("a2");
        offline.kill();

        ManagerNode leader = cluster.awaitLeader();
        CliResult rotation;
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "written")) {
            RunningCli rotating = cluster.cli().start("swarm", "ca", "--rotate");
            awaitRotationStatus(cluster, "root rotation in progress");
            leader.process().kill();
            cluster.awaitLeader();
            leader.process().start();
            awaitRotationStatus(cluster, "4 of 5 nodes have new certificates, waiting for a2 (down)");
            // Restarts the rotation with yet another root, without waiting for the node that is down.
            cluster.cli().run("swarm", "ca", "--rotate", "--wait-for-down", "0s", "--quiet").succeeded();
            rotation = rotating.await(ClusterHarness.CONVERGENCE_TIMEOUT);
            writes.assertNoneLost();
        }

        String newRoot = cluster.cli().run("swarm", "ca").succeeded();
        assertThat(newRoot).isNotEqualTo(oldRoot);
        assertThat(rotation.succeeded()).contains("waiting for a2 (down)")
                .endsWith("rotated CA certificates:   4/5 nodes\n" + newRoot);
        assertThat(web.processes()).as("processes of the tasks").isEqualTo(before);

        offline.start();
        await("the node that was offline does not trust the others").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> offline.log().contains("which requires a new join token"));
        offline.kill();
        cluster.withFreshToken(offline).start();
        // The manager's command line still has its original join token, which does not pin the new root.
        ManagerNode restarted = cluster.follower();
        restarted.process().kill();
        restarted.process().start();
        cluster.awaitReady();
        assertThat(cluster.control().nodes()).hasSize(5);
        assertThat(web.processes()).as("processes of the tasks").isEqualTo(before);
        ObservedService.assertProcessesMatchState(cluster);
    }

    private static void awaitRotationStatus(ClusterHarness cluster, String expected) {
        CommandWaits.awaiting(expected)
                .until(() -> cluster.cli().run("swarm", "ca").err().contains(expected));
    }
}
