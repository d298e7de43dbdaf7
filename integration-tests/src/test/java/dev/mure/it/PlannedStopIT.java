package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The leader is told to stop and hands leadership over first. */
class PlannedStopIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 0));

    @Test
    void anotherManagerLeadsBeforeTheLeaderEndsAndNoWriteIsLost() throws Exception {
        LocalCluster cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        int before = leader.process().log().length();
        try (AcknowledgedWrites writes = AcknowledgedWrites.start(cluster, "while-stopping")) {
            UnretriedWrites underWay = UnretriedWrites.start(leader);
            leader.process().terminate();

            String log = leader.process().log().substring(before);
            assertThat(log).contains("Leadership is handed over")
                    .doesNotContain("left to an election", "Not everything was committed");
            // On a machine that is too busy it gives up after a second, and says so.
            if (!log.contains("Not every HTTP request was answered")) {
                underWay.assertNoneWasDoneWithoutAnAnswer(cluster.control());
            }
            assertThat(cluster.awaitLeader().name()).isNotEqualTo(leader.name());
            writes.assertAllThere();
        }
        leader.process().start();
        cluster.awaitComplete();
    }
}
