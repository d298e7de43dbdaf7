package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.AcknowledgedWrites;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a leader transfers leadership before a graceful shutdown. */
@Tag("long")
@Tag("raft")
class LeadershipTransferIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 0));

    @Test
    void transfersLeadershipBeforeExitingAndLosesNoWrite() throws Exception {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        int logOffset = leader.process().log().length();
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "while-stopping")) {
            UnretriedWrites inFlight = UnretriedWrites.start(leader);
            leader.process().terminate();

            String log = leader.process().log().substring(logOffset);
            assertThat(log).contains("Leadership transferred")
                    .doesNotContain("not transferred; an election will follow",
                            "Leadership ended with uncommitted changes");
            // On an overloaded host, the manager stops waiting for requests in flight after one second, and logs that.
            if (!log.contains("HTTP requests still in flight")) {
                inFlight.assertNoneAppliedWithoutAResponse(cluster.control());
            }
            assertThat(cluster.awaitLeader().name()).isNotEqualTo(leader.name());
            writes.assertNoneLost();
        }
        leader.process().start();
        cluster.awaitReady();
    }
}
