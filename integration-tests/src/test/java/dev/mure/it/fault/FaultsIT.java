package dev.mure.it.fault;

import dev.mure.it.SharedCluster;
import dev.mure.lab.Network;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills and pauses manager processes. {@code integration-tests/chaos} covers the remaining faults and runs all of them
 * for longer.
 */
@Tag("long-6")
class FaultsIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @ParameterizedTest
    @EnumSource(names = {"LEADER_KILLED_FIVE_TIMES", "ALL_KILLED", "LEADER_STANDS_STILL_FOR_FIVE_SECONDS"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
    }
}
