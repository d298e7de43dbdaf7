package dev.mure.it.fault;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Network;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kills the sender or the receiver while a lagging follower installs the leader's snapshot. */
@Tag("long")
@Tag("raft")
class SnapshotInstallIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 3).withSnapshotEntries(200));

    @ParameterizedTest
    @EnumSource(names = {"FOLLOWER_KILLED_WHILE_IT_GETS_A_SNAPSHOT", "LEADER_KILLED_WHILE_IT_SENDS_A_SNAPSHOT"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
    }
}
