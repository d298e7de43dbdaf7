package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.Cluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests forced recovery after two of three managers are permanently lost: the third forms a new cluster, and no
 * container stops.
 */
@Tag("long")
@Tag("raft")
class RecoverIT {

    private static final int FAILURE = 1;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    @Test
    void forcesANewClusterFromOneManagerWithTheFullState() {
        ClusterHarness cluster = SHARED.get();
        ObservedService service = new ObservedService(cluster, "kept");
        cluster.control().create(Specs.service("kept", "redis:3.0.6", 2));
        service.awaitRunning(1, 2);
        cluster.awaitReady();
        Map<String, SortedSet<Long>> running = service.processes();
        Cluster before = cluster.reader().cluster().getCluster();
        ManagerNode survivor = cluster.follower();
        List<ManagerNode> lost = cluster.managers().stream().filter(manager -> !manager.equals(survivor)).toList();

        CliResult whileRunning = recover(cluster, survivor, "--force-new-cluster");
        assertThat(whileRunning.exitCode()).as("%s", whileRunning).isEqualTo(FAILURE);
        assertThat(whileRunning.err()).contains("a manager is running on").contains("stop it first");

        cluster.managers().forEach(manager -> manager.process().kill());
        lost.forEach(cluster::untrack);
        assertThat(recover(cluster, survivor).succeeded()).contains("Cluster:    " + before.getId(),
                "Last entry: term ",
                "Nothing was changed.");
        assertThat(recover(cluster, survivor, "--force-new-cluster").succeeded())
                .contains("This manager is the only one.");
        survivor.process().start();
        cluster.awaitReady();

        await("the manager reports the recovery").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(cluster.reader().cluster().getCluster().getEpoch()).isGreaterThan(before.getEpoch()));
        assertThat(cluster.reader().cluster().getCluster().getId()).isEqualTo(before.getId());
        assertThat(service.processes()).as("processes that should be unaffected").isEqualTo(running);
        cluster.addManager("--join", survivor.address()).process().start();
        cluster.awaitReady();
        cluster.control().update("kept", spec -> Specs.withImage(spec, "redis:3.0.7"));
        service.awaitRunning(2, 2);
    }

    private static CliResult recover(ClusterHarness cluster, ManagerNode manager, String... flags) {
        List<String> command = new ArrayList<>(List.of("manager", "recover", "--data-dir",
                manager.dataDir().toString(), "--raft-port", Integer.toString(manager.raftPort())));
        command.addAll(List.of(flags));
        return cluster.cli().run(command.toArray(String[]::new));
    }
}
