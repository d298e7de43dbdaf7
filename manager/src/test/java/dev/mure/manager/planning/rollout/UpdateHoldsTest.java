package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.HookOutcomes;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the pauses that blame no release. Each service would roll back after a failure. */
class UpdateHoldsTest {

    private static Scenario running(Scenario created) {
        return created.settleFor(6_000)
                .updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
    }

    private static Scenario withHook(UpdateConfig.Order order) {
        return running(Scenario.nodes(3).create("busy", 3)).updatePolicy(policy -> policy.setOrder(order))
                .taskPolicies(task -> task.addPreStop(LifecycleHook.newBuilder().addCommand("hand-over")));
    }

    private static Scenario withoutPrimary() {
        return running(Scenario.nodes(3).create("v1", 3)).taskPolicies(task -> task.addPrimaryCommand("leads"));
    }

    /** Ends the stop of the slot's old task, whose hook had this outcome. */
    private static void stopAfterHook(Scenario web, int slot, String outcome) {
        while (TaskStates.isDesired(web.oldest(slot))) {
            web.settleFor(1_000);
        }
        ContainerStatus.Builder container = ContainerStatus.newBuilder().setStarted(true).setHooksBegun(true);
        container.getFailedHookBuilder().setNumber(1).setOutcome(outcome).setOutput("hunter2");
        web.shutDownWith(web.oldest(slot), container.build());
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST"})
    @Timeout(30)
    void aFailedHookFinishesItsSlotAndOneResumeCoversTheRest(UpdateConfig.Order order) {
        Scenario web = withHook(order).update("v2");
        stopAfterHook(web, 1, "exit code 1");

        assertThat(web.settleFor(700_000).leaderChange().update())
                .isEqualTo("paused: update paused because pre_stop hook 1 failed in slot 1: exit code 1");
        assertThat(web.slot(1)).endsWith("v2 running/running");
        assertThat(web.stops()).containsExactly("n1 update");
        assertThat(web.problems()).containsExactly("update-held: mure rollout resume web");

        web.resume();
        stopAfterHook(web, 2, "exit code 1");
        stopAfterHook(web, 3, "exit code 1");
        assertThat(web.settleFor(20_000).update()).startsWith("completed");
    }

    @Test
    @Timeout(30)
    void neitherAnUnknownResultNorTheLastHookNorARollbackPauses() {
        Scenario web = withHook(UpdateConfig.Order.STOP_FIRST).update("busy2");
        stopAfterHook(web, 1, HookOutcomes.UNKNOWN);
        stopAfterHook(web, 2, HookOutcomes.UNKNOWN);
        stopAfterHook(web, 3, "exit code 1");
        assertThat(web.settleFor(20_000).update()).startsWith("completed");

        web.updateCluster(cluster -> cluster.setTaskHistoryLimit(1)).rollback();
        List.of(1, 2, 3).forEach(slot -> stopAfterHook(web, slot, "exit code 1"));
        assertThat(web.settleFor(20_000).update()).startsWith("rollback_completed");
    }

    @Test
    @Timeout(30)
    void resumingAfterAFailedHookApprovesNoCanary() {
        Scenario web = withHook(UpdateConfig.Order.STOP_FIRST)
                .updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).update("v2");
        stopAfterHook(web, 1, "exit code 1");

        assertThat(web.settleFor(20_000).resume().settleFor(20_000).rollout().getPauseCause())
                .isEqualTo(PauseCause.PAUSE_CAUSE_CANARY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFirstStopWaitsForAPrimaryOrAUser(boolean elected) {
        Scenario web = withoutPrimary().update("v2").settleFor(UpdateHolds.NO_PRIMARY_MILLIS - 1_000);
        assertThat(web.update()).startsWith("updating");
        assertThat(web.settleFor(700_000).rollout().getPauseCause()).isEqualTo(PauseCause.PAUSE_CAUSE_NO_PRIMARY);
        assertThat(web.stops()).isEmpty();

        if (elected) {
            web.reportContainer(web.oldest(1), container -> container.setPrimary(true));
        } else {
            web.resume();
        }
        assertThat(web.settleFor(30_000).update()).startsWith("completed");
        assertThat(web.stops()).endsWith(elected ? "n1 update" : "n3 update");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void scalingDoesNotEndTheWaitForAPrimary(int replicas) {
        Scenario web = withoutPrimary().update("v2").settleFor(2_000).scale(replicas).settleFor(700_000);

        assertThat(web.rollout().getPauseCause()).isEqualTo(PauseCause.PAUSE_CAUSE_NO_PRIMARY);
        assertThat(web.stops()).noneMatch(stop -> stop.endsWith("update"));
    }

    @Test
    void aShortProgressDeadlineRejectsNoReleaseForLackOfAPrimary() {
        Scenario web = withoutPrimary().updatePolicy(policy -> policy.setStartDeadline(Durations.fromSeconds(2))
                .setProgressDeadline(Durations.fromSeconds(2)));

        assertThat(web.update("v2").settleFor(60_000).rollout().getPauseCause())
                .isEqualTo(PauseCause.PAUSE_CAUSE_NO_PRIMARY);
    }

    @Test
    void aMissingPrimaryIsReportedAndHoldsNoRollbackOrDrain() {
        Scenario web = withoutPrimary().update("v2").settleFor(30_000).resume().settleFor(60_000);
        assertThat(web.problems()).containsExactly("no-primary: mure service logs web");

        assertThat(web.rollback().settleFor(15_000).update()).startsWith("rollback_completed");
        assertThat(web.update("v3").availability("n1", Node.Availability.DRAIN).settleFor(30_000).stops())
                .endsWith("n1 drain");
    }

    @Test
    void aServiceWithAMemberDownIsUpdatedWithoutAPrimary() {
        Scenario web = withoutPrimary().observe(2, TaskState.TASK_STATE_FAILED);

        assertThat(web.update("v2").settleFor(30_000).update()).startsWith("completed");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aNodeThatIsLostInItsTurnPausesAGlobalUpdate(int maxUnavailable) {
        Scenario web = running(Scenario.nodes(3).createGlobal("v1"));
        (maxUnavailable == 0 ? web : web.maxUnavailable(maxUnavailable)).update("v2").runAgentSteps(2).nodeDown("n1")
                .settleFor(700_000);

        assertThat(web.update())
                .isEqualTo("paused: update paused because node n1 went down while its task was being updated");
        assertThat(web.stops()).containsExactly("n1 update");
        assertThat(web.resume().settleFor(30_000).update()).startsWith("completed");
        assertThat(web.state().currentRevision(web.service()).orElseThrow()).returns(true, Revision::getStable)
                .returns(false, Revision::getRejected);
    }
}
