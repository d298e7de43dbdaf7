package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Injects network partitions, packet loss, delay and connection resets, with each node on its own host. */
@Tag("long-6")
@Order(1)
class PartitionsIT {

    private static @Nullable Network network;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 3), PartitionsIT::createNetwork);

    @ParameterizedTest
    @EnumSource(
            names = {"LEADER_CUT_OFF", "LEADER_CUT_OFF_FROM_ONE", "LEADER_UNHEARD", "NODES_SEPARATED", "PACKETS_LOST",
                "PACKETS_DELAYED"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        fault.requirements().forEach(requirement -> assumeTrue(requirement.isAvailable(), requirement::toString));
        new FaultRounds(SHARED.get(), Objects.requireNonNull(network)).run(fault);
    }

    /** Checks the log, not the term: on a busy host, reconnecting may take longer than the election timeout. */
    @Test
    void connectionResetsAreNotMistakenForTheLeadersExit() {
        assumeTrue(FaultRequirement.RESET.isAvailable(), FaultRequirement.RESET::toString);
        ClusterHarness cluster = SHARED.get();
        long exitsBefore = detectedExits(cluster);

        new FaultRounds(cluster, Objects.requireNonNull(network)).run(ManagerFault.LEADER_CONNECTIONS_RESET);
        assertThat(detectedExits(cluster)).isEqualTo(exitsBefore);

        ManagerNode leader = cluster.awaitLeader();
        leader.kill();
        await("the exit is detected").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> detectedExits(cluster) > exitsBefore);
    }

    private static long detectedExits(ClusterHarness cluster) {
        return cluster.managers().stream()
                .flatMap(manager -> manager.process().log().lines())
                .filter(line -> line.contains("has exited; starting an election"))
                .count();
    }

    private static Network createNetwork() {
        assumeTrue(NamespaceNetwork.isSupported(), "separate hosts need root and iproute2");
        network = NamespaceNetwork.create();
        return network;
    }
}
