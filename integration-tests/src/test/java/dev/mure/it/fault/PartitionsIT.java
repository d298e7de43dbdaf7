package dev.mure.it.fault;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Network;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Injects network partitions, packet loss and delay, with each node on its own host. */
@Tag("long-3")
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

    private static Network createNetwork() {
        assumeTrue(NamespaceNetwork.isSupported(), "separate hosts need root and iproute2");
        network = NamespaceNetwork.create();
        return network;
    }
}
