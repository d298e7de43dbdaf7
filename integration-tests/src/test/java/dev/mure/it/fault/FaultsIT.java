package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills and pauses manager processes. {@code integration-tests/chaos} covers the remaining faults and runs all of them
 * for longer.
 */
@Tag("long")
@Tag("raft")
@Order(SharedCluster.POOLED_ORDER)
class FaultsIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    @Tag("ci")
    void acknowledgedWritesAndRunningTasksSurviveFiveKilledLeaders() {
        acknowledgedWritesAndRunningTasksSurvive(ManagerFault.LEADER_KILLED_FIVE_TIMES);
    }

    @ParameterizedTest
    @EnumSource(names = {"ALL_KILLED", "LEADER_STANDS_STILL_FOR_FIVE_SECONDS", "FOLLOWER_RESTORED"})
    void acknowledgedWritesAndRunningTasksSurvive(ManagerFault fault) {
        new FaultRounds(SHARED.get(), new Network.Loopback()).run(fault);
    }

    @Test
    void aFirstAttemptThatWaitsAtAPausedFollowerSharesTheRejectionOfItsRetry() throws Exception {
        ClusterHarness cluster = SHARED.get();
        Register register = new Register("removed-late");
        Register.Client atLeader = new Register.Client(0, List.of(cluster.awaitLeader().control()));
        ManagerNode follower = cluster.follower();
        Register.Write removal = register.remove();

        follower.process().pause();
        FutureTask<Register.Result> firstAttempt = new FutureTask<>(() -> removal.attempt(follower.control()));
        Register.Result retry;
        try {
            Thread.startVirtualThread(firstAttempt);
            retry = register.write(atLeader, removal);
            register.write(atLeader, register.create());
        } finally {
            follower.process().resume();
        }
        Register.Result delayed = firstAttempt.get();

        register.removeAndCheck(cluster.control());
        assertThat(retry.code()).isEqualTo(Status.Code.NOT_FOUND);
        assertThat(delayed).isEqualTo(retry);
    }
}
