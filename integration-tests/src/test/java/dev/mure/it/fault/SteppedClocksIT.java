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

/** Steps the wall clock of a running manager. */
@Tag("long")
@Tag("raft")
class SteppedClocksIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(
            ClusterShape.of(3, 3).withSnapshotEntries(200).with(Set.of(Equipment.CLOCK)), SteppedClocksIT::loopback);

    @ParameterizedTest
    @EnumSource(names = {"LEADER_CLOCK_AN_HOUR_AHEAD", "LEADER_CLOCK_A_DAY_BEHIND"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
    }

    private static Network loopback() {
        assumeTrue(FaultRequirement.CLOCKS.isAvailable(), FaultRequirement.CLOCKS::toString);
        return new Network.Loopback();
    }
}
