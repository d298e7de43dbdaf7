package dev.mure.manager.planning.rollout;

import static dev.mure.v1.TaskState.TASK_STATE_COMPLETE;
import static dev.mure.v1.TaskState.TASK_STATE_FAILED;
import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FailureKind;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateConfig.Order;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a rollout records for a slot whose new task exits or is overdue. */
class SlotOutcomesTest {

    /** The default start deadline and stop grace period. */
    private static final long DEADLINE = 310_000;

    private static Scenario running(int replicas, UnaryOperator<RestartPolicy.Builder> restart) {
        return Scenario.nodes(3).create("v1", replicas, restart).settleFor(5_000);
    }

    private static Scenario running(int replicas) {
        return running(replicas, restart -> restart);
    }

    // ---- tasks that count

    @Test
    void aTaskThatARollbackHasNotTouchedDoesNotFailIt() {
        Scenario web = running(3).update("v2").settle().rollback();

        web.observe(3, TASK_STATE_FAILED);

        assertThat(web.update()).startsWith("rollback_started");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlotThatIsAddedDuringAnUpdateCanFailIt(boolean started) {
        Scenario web = running(1).update("v2").scale(2);
        if (started) {
            web.observe(2, TASK_STATE_RUNNING);
        }

        web.observe(2, TASK_STATE_FAILED);

        assertThat(web.update()).startsWith("paused");
    }

    @Test
    void aTaskThatAnUpdateHasAdoptedFromTheOneBeforeCanFailIt() {
        Scenario web = running(2).updatePolicy(update -> update.setOrder(Order.START_FIRST)).update("v2");
        web.settleFor(1_000).update(spec -> spec).settleFor(5_000);
        assertThat(web.desiredTasks()).startsWith("1 v2 running/running,");

        web.observe(1, TASK_STATE_FAILED);

        assertThat(web.update()).startsWith("paused");
    }

    @Test
    void aFailureKeepsTheReasonThatTheAgentHasReported() {
        Scenario web = running(1).update("v2").settle().crash(1, ErrorReason.Code.OUT_OF_MEMORY);

        assertThat(web.rollout().getFailure().getErrorReason().getCode()).isEqualTo(ErrorReason.Code.OUT_OF_MEMORY);
    }

    // ---- settling

    @Test
    void theDelayAfterATaskThatNeverRanCountsFromItsFailure() {
        Scenario web = running(2).updatePolicy(
                update -> update.setFailureAction(FailureAction.CONTINUE).setDelay(Durations.fromSeconds(3)));
        web.update("crash").settle();

        assertThat(web.advance(2_999).slot(2)).startsWith("v1 running/running");
        assertThat(web.advance(1).slot(2)).startsWith("v1 shutdown/running");
    }

    @Test
    void aNewTaskThatExitsAsExpectedBesideTheOldOneFreesItsLane() {
        Scenario web = running(2, restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE));
        web.updatePolicy(update -> update.setOrder(Order.START_FIRST)).update("hang").settle();

        web.observe(1, TASK_STATE_COMPLETE);

        assertThat(web.slot(2)).isEqualTo("v1 running/running, hang running/assigned");
    }

    @Test
    void aSlotThatIsNotRestartedAfterItsNodesFaultIsProgressButNotGood() {
        Scenario web = running(1, restart -> restart.setCondition(RestartPolicy.Condition.NONE));
        web.update("hang").settle().advance(60_000);

        web.fail(1, TASK_STATE_FAILED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);

        assertThat(web.rollout().getSlots(0).getSettledClockMillis()).isEqualTo(web.now());
        assertThat(web.rollout().getSlots(0).getGood()).isFalse();
        assertThat(web.rollout().getProgressDeadlineClockMillis()).isEqualTo(web.now() + 600_000);
    }

    // ---- overdue tasks

    @Test
    void anOverdueTaskIsStoppedWhileTheOldOneServes() {
        Scenario web = running(1).updatePolicy(update -> update.setOrder(Order.START_FIRST)).update("hang").settle();

        web.advance(DEADLINE + 5_000); // Start-first adds the monitor time.

        assertThat(web.update()).startsWith("paused");
        assertThat(web.desiredTasks()).isEqualTo("1 v1 running/running");
    }

    @Test
    void anOverdueTaskThatHasReplacedTheOldOneKeepsStarting() {
        Scenario web = running(1).update("hang").settle().advance(DEADLINE);

        assertThat(web.update()).startsWith("paused");
        assertThat(web.desiredTasks()).isEqualTo("1 hang running/starting");
    }

    @Test
    void anOverdueSlotIsRetriedInALaterRound() {
        Scenario web = running(1).updatePolicy(update -> update.setFailureAction(FailureAction.CONTINUE)).update("v2");

        assertThat(web.advance(DEADLINE).desiredTasks()).isEqualTo("1 v1 running/running");
        assertThat(web.advance(1).desiredTasks()).isEqualTo("1 v1 running/running+v2 ready/assigned");
    }
}
