package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.it.cluster.TestImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Upgrades the managers at different points of the log, and checks that their states compare as equal. Each restores
 * its earlier release's snapshot: replaying the whole log would hide what that release has applied differently.
 */
final class StaggeredUpgrade {

    private static final String ALL_EQUAL = "Managers' states are equal: 3 managers compared";

    private final ClusterHarness cluster;

    private StaggeredUpgrade(ClusterHarness cluster) {
        this.cluster = cluster;
    }

    static void from(Distribution previous) throws IOException {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 1).withSnapshotEntries(100),
                new AgentRuntime.Processes(), new Network.Loopback(), previous)) {
            TestImages.addTo(cluster);
            try {
                new StaggeredUpgrade(cluster).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(e.getMessage() + cluster.logs().tails(), e);
            }
        }
    }

    private void run() throws IOException {
        cluster.control().create(Specs.service("web", "redis:3.0.6", 2));
        new ObservedService(cluster, "web").awaitRunning(1, 2);
        upgradeFromASnapshot("m1");
        // Leaves a task that never complies with its order to stop.
        MureProcess agent = cluster.agent("a1");
        agent.kill();
        cluster.untrack(agent);
        cluster.control().update("web", spec -> Specs.service(spec.getName(), "redis:3.0.6", 1));
        upgradeFromASnapshot("m2");
        upgradeFromASnapshot("m3");
        assertEqualDigests();

        try (AcknowledgedWrites _ = AcknowledgedWrites.start(cluster, "while-comparing")) {
            await("the leader compares the busy managers").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> logs().contains(ALL_EQUAL));
            new SnapshotInstallFault(cluster).inject(UnaryOperator.identity(), _ -> {});
        }
        assertEqualDigests();
        assertThat(logs()).doesNotContain("states differ");
    }

    private void upgradeFromASnapshot(String name) throws IOException {
        try (AcknowledgedWrites _ = AcknowledgedWrites.start(cluster, "before-" + name)) {
            ManagerSnapshots.awaitNext(cluster.manager(name));
        }
        cluster.restartFrom(cluster.manager(name), Distribution.ofThisBuild());
        cluster.awaitReady();
    }

    private void assertEqualDigests() {
        GetClusterRequest request = GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE)
                .setStateDigest(true).build();
        List<GetClusterResponse> responses = await("all managers are at the same index")
                .atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.managers().stream().map(manager -> manager.control().control().getCluster(request))
                        .toList(), all -> all.stream().map(GetClusterResponse::getIndex).distinct().count() == 1);
        assertThat(responses).extracting(GetClusterResponse::getStateDigest).as("the managers' digests")
                .containsOnly(responses.getFirst().getStateDigest());
    }

    private String logs() {
        return String.join("", cluster.managers().stream().map(ManagerNode::process).map(MureProcess::log).toList());
    }
}
