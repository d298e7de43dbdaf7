package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Share;
import dev.mure.v1.StackServiceView.WaitReason;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateConfig.Order;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests updates and deployments whose tasks have passed only an early health check. */
class ProvisionalHealthTest {

    private final StackScenario stack = new StackScenario();
    private final Scenario web = stack.cluster;

    private void report(Task task, ProvisionalHealth health) {
        report(task, TaskState.TASK_STATE_RUNNING, health);
    }

    private void report(Task task, TaskState observed, ProvisionalHealth health) {
        TaskStatus.Builder status = TaskStatus.newBuilder().setState(observed);
        status.getContainerBuilder().setProvisionalHealth(health);
        web.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId(task.getNodeId()).setStatus(status)
                .setSessionId(web.state().node(task.getNodeId()).orElseThrow().getSession().getId())));
    }

    // ---- updates

    /** Updates until the first slot has settled, the second is starting, and the first fails its check. */
    private void failFirstSlot(int replicas, UnaryOperator<UpdateConfig.Builder> policy) {
        web.create("v1", replicas).updatePolicy(policy).settleFor(6_000).update("hang").settle();
        report(web.newest(1), ProvisionalHealth.PASSING);
        web.settleFor(5_000);
        report(web.newest(1), ProvisionalHealth.FAILING);
        report(web.newest(2), ProvisionalHealth.PASSING);
    }

    private List<String> waits() {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitingForList();
    }

    private List<Explanation> explain() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service());
    }

    @ParameterizedTest
    @CsvSource({"START_FIRST, 9", "STOP_FIRST, 8"})
    void aFailingTaskHoldsTheUpdateUntilItRecovers(Order order, int oldTasks) {
        failFirstSlot(10, policy -> policy.setOrder(order));

        web.advance(100_000).leaderChange().settleFor(6_000);

        assertThat(web.countRunning("v1")).isEqualTo(oldTasks);
        assertThat(waits()).contains("web.1 runs on n1, but fails its health check, which it passed at first");

        report(web.newest(1), ProvisionalHealth.PASSING);

        assertThat(web.settle().countRunning("v1")).isEqualTo(oldTasks - 1);
        assertThat(web.rollout().hasFailure()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, ROLLBACK, ROLLBACK_COMPLETED, 2", "START_FIRST, ROLLBACK, ROLLBACK_COMPLETED, 2",
        "START_FIRST, PAUSE, PAUSED, 1", "START_FIRST, CONTINUE, COMPLETED, 0"})
    void aSettledSlotFailsAtItsStartDeadline(Order order, FailureAction action, String outcome, int oldTasks) {
        failFirstSlot(2, policy -> policy.setOrder(order).setFailureAction(action));

        assertThat(web.advance(290_000).rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_UPDATING);
        web.settleFor(40_000);

        assertThat(web.rollout().getState()).hasToString("ROLLOUT_STATE_" + outcome);
        assertThat(web.rollout().getFailure().getSlot()).isOne();
        assertThat(web.rollout().getFailure().getError()).endsWith("passed at first, and then failed");
        assertThat(web.countRunning("v1")).isEqualTo(oldTasks);
        assertThat(web.state().revision(web.service().getId(), 2).orElseThrow().getStable()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST", "START_FIRST"})
    void aSlotWithinItsMinHealthyTimeFailsAtItsStartDeadline(Order order) {
        web.create("v1", 1).updatePolicy(policy -> policy.setOrder(order).setMinHealthy(Durations.fromSeconds(2)));
        web.settleFor(6_000).update("hang").settle();
        report(web.newest(1), ProvisionalHealth.PASSING);
        report(web.newest(1), ProvisionalHealth.FAILING);

        assertThat(web.advance(311_999).rollout().hasFailure()).isFalse();
        assertThat(web.advance(1).rollout().getFailure().getError()).endsWith("passed at first, and then failed");
    }

    @Test
    void aResumeStopsNoFurtherOldTask() {
        failFirstSlot(3, policy -> policy.setOrder(Order.START_FIRST));

        web.advance(400_000).resume().settleFor(20_000).advance(400_000);

        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(web.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_PAUSED);
    }

    @Test
    void aPromotionKeepsTheOldTaskOfAShareStage() {
        web.create("v1", 1).domain().settleFor(6_000)
                .updatePolicy(policy -> policy.addShares(Share.newBuilder().setPercent(10))).update("v2")
                .settleFor(15_000);
        report(web.newest(1), ProvisionalHealth.FAILING);

        web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settleFor(20_000);

        assertThat(web.countRunning("v1")).isOne();
    }

    @Test
    void aRollbackDoesNotWait() {
        web.create("v1", 2).settleFor(6_000).update("v2").settleFor(15_000).rollback().settle();

        report(web.newest(1), ProvisionalHealth.FAILING);

        assertThat(web.settleFor(6_000).rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aPassCostsNoTimeAndALaterFailureIsExplained() {
        web.create("v1", 1).settleFor(6_000).update("v2").settle();
        Task task = web.newest(1);
        report(task, ProvisionalHealth.PASSING);
        assertThat(web.advance(5_000).rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(explain()).isEmpty();

        report(task, ProvisionalHealth.FAILING);
        web.advance(900_000).settle();

        assertThat(explain()).singleElement().returns("unhealthy", Explanation::getCause);
        assertThat(web.newest(1).getId()).isEqualTo(task.getId());
    }

    // ---- deployments

    private Task broker() {
        return List.copyOf(stack.state().tasksOfService(stack.storedService("broker").getId())).getLast();
    }

    private void deployUntilEarlyPass() throws RejectedException {
        stack.service("broker", "hang:1").service("app", "app:1", "broker").deploy();
        stack.advance(1);
        report(broker(), ProvisionalHealth.PASSING);
        stack.advance(10);
    }

    @ParameterizedTest
    @CsvSource({"NOT_PROVISIONAL, 2, true", "PASSING, 49, false", "PASSING, 52, true", "FAILING, 200, false"})
    void aDependentWaitsForTheEngineOrAMinuteOfPasses(ProvisionalHealth health, int seconds, boolean starts)
            throws RejectedException {
        deployUntilEarlyPass();
        assertThat(stack.view().getServices(1).getMessage())
                .isEqualTo("waits for shop_broker to pass a regular health check");
        assertThat(stack.view().getServices(1).getWaitReason()).isEqualTo(WaitReason.DEPENDENCY_HEALTH);

        report(broker(), health);
        web.leaderChange();

        assertThat(stack.advance(seconds).runningImages().contains("app:1")).isEqualTo(starts);
    }

    @ParameterizedTest
    @CsvSource({"TASK_STATE_RUNNING", "TASK_STATE_FAILED"})
    void aDependencyThatDoesNotRecoverFailsTheDeployment(TaskState observed) throws RejectedException {
        deployUntilEarlyPass();

        report(broker(), observed, ProvisionalHealth.FAILING);

        assertThat(stack.advance(280).runningImages()).doesNotContain("app");
        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(stack.view().getMessage()).contains("shop_broker.1 passed its health check at first");
    }

    @ParameterizedTest
    @CsvSource({"app:1, 2, false", "app:1, 1, false", "app:1, 3, true", "app:2, 2, true", "app:2, 0, false"})
    void onlyADependentWithSomethingToStartWaitsAlsoIndirectly(String image, int replicas, boolean waits)
            throws RejectedException {
        stack.service("broker", "broker:1").service("api", "api:1", "broker")
                .service("app", "app:1", StackScenario.replicas(2), "api").deploySuccessfully();
        stack.service("broker", "broker:2").service("app", image, StackScenario.replicas(replicas), "api").deploy();
        stack.advance(1);

        report(broker(), ProvisionalHealth.PASSING);

        assertThat(stack.advance(40).isInProgress()).isEqualTo(waits);
    }

    @Test
    void anUnchangedDependencyDelaysAHotfixByAMinuteAtMost() throws RejectedException {
        stack.service("broker", "broker:1").service("app", "app:1", "broker").deploySuccessfully();
        report(broker(), ProvisionalHealth.FAILING);

        stack.service("app", "app:2", "broker").deploy();

        assertThat(stack.advance(30).runningImages()).contains("app:1");
        assertThat(stack.advance(30).runningImages()).contains("app:2");
    }

    @Test
    void aNewServiceThatFailsItsCheckIsNotDeployed() throws RejectedException {
        stack.service("broker", "broker:1").deploy();
        stack.advance(1);

        report(broker(), ProvisionalHealth.FAILING);

        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(stack.view().getMessage()).contains("fails its health check");
    }
}
