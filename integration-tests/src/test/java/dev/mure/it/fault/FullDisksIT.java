package dev.mure.it.fault;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.Network;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fills a manager's disk, then frees the space. */
@Tag("long")
@Tag("raft")
class FullDisksIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(
            ClusterShape.of(3, 3).withSnapshotEntries(200).with(Set.of(Equipment.SMALL_DISK)), FullDisksIT::loopback);

    @ParameterizedTest
    @EnumSource(names = {"LEADER_DISK_FULL", "FOLLOWER_DISK_FULL"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
    }

    private static Network loopback() {
        assumeTrue(FaultRequirement.DISKS.isAvailable(), FaultRequirement.DISKS::toString);
        return new Network.Loopback();
    }
}
