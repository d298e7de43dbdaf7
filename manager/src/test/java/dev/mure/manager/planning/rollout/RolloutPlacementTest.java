package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests updates and drains that are affected by placement constraints or host ports. */
class RolloutPlacementTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState SHUTDOWN = TaskState.TASK_STATE_SHUTDOWN;

    private static UnaryOperator<TaskSpec.Builder> constrainedTo(String constraint) {
        return spec -> spec.setPlacement(Placement.newBuilder().addConstraints(constraint));
    }

    private static TaskSpec.Builder withHostPort80(TaskSpec.Builder spec) {
        return spec.addPorts(PortConfig.newBuilder()
                .setMode(PortConfig.PublishMode.HOST)
                .setTargetPort(80)
                .setPublishedPort(80));
    }

    /** Builds a scenario with nodes n1 and n2 in zone a, and one task on n1. */
    private static Scenario onN1() {
        Scenario web = Scenario.nodes(2).zone("n1", "a").zone("n2", "a").create("v1", 1).settleFor(5_000);
        assertThat(web.placement()).isEqualTo("1@n1");
        return web;
    }

    // ---- tasks left in place by a placement-only update

    @Test
    void aDrainMovesTheTaskWithTheNewSpec() {
        Scenario web = onN1().update(constrainedTo("node.labels.zone==a"));
        assertThat(web.tasks(1)).hasSize(1);
        web.availability("n1", Node.Availability.DRAIN).settle();
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(web.newest(1).getRevision()).isEqualTo(2);
    }

    @Test
    void aDrainWaitsIfNoNodeMatchesTheNewSpec() {
        Scenario web = onN1().zone("n2", "b").update(constrainedTo("node.labels.zone==a"));
        web.availability("n1", Node.Availability.DRAIN).settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/pending");
        web.zone("n2", "a").settle();
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    @Test
    void theTaskStaysIfOnlyItsOldConstraintsAreViolated() {
        Scenario web = onN1().update(constrainedTo("node.labels.zone==a")).update("v2").settleFor(10_000);
        web.update(TaskSpec.Builder::clearPlacement).zone(web.newest(1).getNodeId(), "b").settleFor(10_000);
        assertThat(web.slot(1)).endsWith("v1 shutdown/shutdown, v2 running/running");
    }

    @Test
    void theTaskIsUpdatedWhenItsNodeNoLongerMatchesTheNewSpec() {
        Scenario web = onN1().update(constrainedTo("node.labels.zone==a"));
        assertThat(web.update()).isEqualTo("none");
        web.zone("n1", "b").settleFor(10_000);
        assertThat(web.update()).isEqualTo("completed: update completed");
        assertThat(web.placement()).isEqualTo("1@n2");
    }

    @Test
    void anUpdateToTheSameSpecContinuesAnEvictionInProgress() {
        Scenario web = onN1().zone("n2", "b").update(constrainedTo("node.labels.zone==a"));
        web.availability("n1", Node.Availability.DRAIN).update(spec -> spec);
        assertThat(web.slot(1)).isEqualTo("v1 running/running, v1 ready/pending");
        web.availability("n1", Node.Availability.ACTIVE);
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
    }

    @Test
    void anEvictionDuringAPauseMayUseANodeThatMatchesTheNewSpec() {
        Scenario web = onN1().zone("n2", "b").update(constrainedTo("node.labels.zone==b"));
        web.control(RolloutControl.pause(web.state(), web.service(), web.now())).settle();
        assertThat(web.placement()).isEqualTo("1@n1");
        web.availability("n1", Node.Availability.DRAIN).settle();
        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(web.newest(1).getRevision()).isEqualTo(1);
    }

    // ---- slots that a rollout had finished

    @Test
    void aSlotThatIsOutdatedAgainKeepsItsTaskUntilTheNextIsReady() {
        Scenario web = Scenario.nodes(2).zone("n1", "a").zone("n2", "a").create("v1", 2).settleFor(5_000);
        web.updatePolicy(update -> update.setParallelism(Share.newBuilder().setCount(2))).update("v2").observe(1, READY)
                .observe(web.oldest(1), SHUTDOWN).update(constrainedTo("node.labels.zone==a"));
        web.observe(1, RUNNING);
        assertThat(web.rollout().getSlots(0).getGood()).isTrue();
        web.zone(web.newest(1).getNodeId(), "b").advance(10_000);
        assertThat(web.slot(1)).endsWith("v2 running/running, v2 ready/assigned");
        web.observe(1, READY);
        assertThat(web.slot(1)).endsWith("v2 shutdown/running, v2 ready/ready");
    }

    // ---- ports

    @Test
    void switchingToStartFirstCancelsATaskPlacedToTakeOverTheHostPort() {
        Scenario web = Scenario.nodes(2).create("v0", 1).update(RolloutPlacementTest::withHostPort80).settleFor(20_000);
        String originalNode = web.newest(1).getNodeId();
        web.update("v2");
        assertThat(web.newest(1).getNodeId()).isEqualTo(originalNode);
        web.updatePolicy(update -> update.setOrder(Order.START_FIRST)).update(spec -> spec);
        assertThat(web.slot(1)).endsWith("v0 running/running, v2 remove/assigned, v2 ready/assigned");
        assertThat(web.newest(1).getNodeId()).isNotEqualTo(originalNode);
        web.settleFor(10_000);
        assertThat(web.desiredTasks()).isEqualTo("1 v2 running/running");
    }

    @Test
    void placingATaskAgainForStartFirstDoesNotRestartTheStartDeadline() {
        Scenario web = Scenario.nodes(2).create("v0", 1).update(RolloutPlacementTest::withHostPort80).settleFor(20_000);
        Task abandoned = web.update("v2").newest(1);
        web.update("hang").updatePolicy(update -> update.setOrder(Order.START_FIRST)).update(spec -> spec);
        assertThat(web.slot(1)).endsWith("v0 running/running, v2 remove/assigned, hang ready/assigned");
        long deadline = web.rollout().getSlots(0).getDeadlineClockMillis();

        web.advance(200_000).observe(abandoned, SHUTDOWN);

        assertThat(web.slot(1)).endsWith("v0 running/running, hang remove/assigned, hang ready/assigned");
        assertThat(web.settle().advance(deadline - web.now() - 1).update()).startsWith("updating");
        assertThat(web.advance(1).update()).startsWith("paused");
    }
}
