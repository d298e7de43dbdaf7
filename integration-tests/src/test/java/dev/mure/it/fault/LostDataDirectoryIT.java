package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Network;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One of three managers loses its data directory or finds it corrupt. The others continue, and two commands replace the
 * manager.
 */
@Tag("long")
@Tag("raft")
class LostDataDirectoryIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 3).withSnapshotEntries(100));

    @ParameterizedTest
    @EnumSource(names = {"FOLLOWER_WIPED", "FOLLOWER_LOG_DAMAGED"})
    void acknowledgedWritesSurviveAndANewManagerReplacesTheLostOne(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
        // On a busy host, a manager that responds late is briefly reported as unreachable.
        CommandWaits.awaiting("all managers are online").untilAsserted(
                () -> assertThat(SHARED.get().cli().run("swarm", "status").succeeded())
                        .contains("3 of 3 managers online, 2 needed: 1 more may fail"));
    }
}
