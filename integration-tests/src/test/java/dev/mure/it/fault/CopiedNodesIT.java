package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.NodeSnapshot;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restores and clones the machines of nodes. */
@Tag("long-6")
class CopiedNodesIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private final ClusterHarness cluster = SHARED.get();

    @AfterEach
    void reset() {
        cluster.reset();
    }

    @Test
    void theTasksOfARestoredWorkerAreReplaced() {
        ObservedService web = startService();
        Set<String> before = web.processes().keySet();

        cluster.restore(cluster.snapshot("a1"));

        assertThat(cluster.taskProcesses()).isEmpty();
        web.awaitTask("a new task runs", task -> ObservedService.isRunning(task) && !before.contains(task.getId()));
        assertThat(web.tasks().getFirst().getStatus().getError()).contains("the machine was restarted");
        ObservedService.assertProcessesMatchState(cluster);
    }

    @Test
    void aClonedManagerExitsAsSoonAsItFindsTheOriginal() {
        ManagerNode original = cluster.follower();
        NodeSnapshot snapshot = cluster.snapshot(original.name());

        MureProcess early = cluster.cloneNode(snapshot);
        assertThat(early.awaitExit()).isEqualTo(77);
        assertThat(early.log().lines()).as("nothing else has happened").singleElement().asString()
                .contains("this machine is a clone", original.address());

        original.kill();
        MureProcess late = cluster.cloneNode(snapshot);
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> late.log().contains("is ready"));
        original.process().start();
        assertThat(late.awaitExit()).isEqualTo(77);
        cluster.awaitReady();
        assertThat(original.process().log()).doesNotContain("clone");
    }

    private ObservedService startService() {
        ObservedService web = new ObservedService(cluster, "web");
        cluster.control().create(Specs.service("web", "steered:1", 1));
        web.awaitRunning(1, 1);
        return web;
    }
}
