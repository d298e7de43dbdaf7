package dev.mure.manager.planning.stop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.task.Slot;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which slots use the budget, and until when. Each service allows one unavailable slot. */
class DisruptionBudgetTest {

    private static final long START_DEADLINE = 300_000;

    private static Scenario running() {
        return Scenario.nodes(2).create("v1", 2).settleFor(5_000);
    }

    private static DisruptionBudget budget(Scenario web, long nowMillis) {
        return new DisruptionBudget(web.state(), web.service(), Slot.allOf(web.state(), web.service().getId()), 0, true,
                nowMillis);
    }

    @Test
    void aStartingSlotUsesTheBudgetUntilItsStartDeadline() {
        Scenario web = running().update("hang").settle();
        long deadline = web.now() + START_DEADLINE;

        assertThat(budget(web, web.now()).growsAtMillis()).hasValue(deadline);
        assertThat(budget(web, deadline - 1).remaining()).isZero();
        assertThat(budget(web, deadline).remaining()).isOne();
    }

    @Test
    void theServicesOwnLimitGivesNoSlotUp() {
        Scenario web = running().maxUnavailable(1).update("hang").settle();

        assertThat(budget(web, web.now()).growsAtMillis()).isEmpty();
        assertThat(budget(web, web.now() + START_DEADLINE).remaining()).isZero();
    }

    @Test
    void aSlotWhoseTaskWasRejectedUsesTheBudgetOnlyAfterItsRestartDelay() {
        Scenario web = running().scale(3).fail(3, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE);

        assertThat(budget(web, web.now() + 4_999).remaining()).isOne();
        assertThat(budget(web, web.now() + 5_000).remaining()).isZero();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # has a node, started, settled, failed task, remaining
            true,  1, 0, '', 0
            true,  1, 1, '', 0
            true,  1, 0, t1, 0
            true,  1, 1, t1, 1
            false, 1, 0, '', 0
            false, 0, 0, '', 1
            """)
    void aSlotThatARolloutHasDisruptedUsesTheBudgetUntilItIsGivenUp(boolean hasNode, long started, long settled,
            String failedTask, int remaining) {
        Scenario web = running().update("v2").settleFor(20_000);
        if (!hasNode) {
            web.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE);
        }
        web.scale(3);

        web.atOnce(() -> {
            web.commit(Mutation.newBuilder().setPutRollout(web.rollout().toBuilder().addSlots(SlotProgress.newBuilder()
                    .setSlot(3).setStartedClockMillis(started).setSettledClockMillis(settled)
                    .setFailedTaskId(failedTask))));
            assertThat(budget(web, web.now()).remaining()).isEqualTo(remaining);
        });
    }
}
