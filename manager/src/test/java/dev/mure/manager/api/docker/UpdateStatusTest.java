package dev.mure.manager.api.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the state of a rollout that Docker's clients see. */
class UpdateStatusTest {

    @ParameterizedTest
    @CsvSource({"ROLLBACK_COMPLETED, 3, ROLLBACK_PAUSED", "ROLLBACK_COMPLETED, 4, ROLLBACK_COMPLETED",
        "COMPLETED, 3, COMPLETED"})
    void aRolloutThatHasPassedASlotEndsTheWaitOfDockersCli(String stored, int running, String shown) {
        ServiceView.Builder service = ServiceView.newBuilder().setDesiredTasks(4).setRunningTasks(running);
        service.getRolloutBuilder().setState(RolloutState.valueOf("ROLLOUT_STATE_" + stored)).addPassedSlots(4);

        assertThat(ServiceJson.updateStatus(service.build()).map(Rollout::getState))
                .contains(RolloutState.valueOf("ROLLOUT_STATE_" + shown));
    }
}
