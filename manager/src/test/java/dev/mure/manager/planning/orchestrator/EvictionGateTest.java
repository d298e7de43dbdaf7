package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.orchestrator.EvictionGate.Decision;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Node;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the reasons for which a task stays on a drained node, and their texts. */
class EvictionGateTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;

    /** Builds a scenario with all tasks on n1, and an empty node n2. */
    private static Scenario onOneNode(int replicas) {
        return Scenario.nodes(1).create("v1", replicas).settleFor(5_000)
                .availability("n2", Node.Availability.ACTIVE).nodeUp("n2");
    }

    private static Scenario drain(Scenario web) {
        return web.availability("n1", Node.Availability.DRAIN);
    }

    private static Explanation explanation(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY)
                .ofNodeOnly(web.state().node("n1").orElseThrow()).getFirst();
    }

    private static List<String> reasons(Scenario web) {
        return explanation(web).getDetailsList();
    }

    @Test
    void oneTaskWaitsForItsSuccessorAndTheNextForALane() {
        assertThat(reasons(drain(onOneNode(2))))
                .containsExactlyInAnyOrder("web.1: its replacement task is starting", "web.2: is queued");
    }

    @Test
    void namesASlotThatUsesTheBudget() {
        String reason =
                "update-parallelism allows no further task of its service to stop while web.1 is out of service";

        assertThat(reasons(drain(onOneNode(3)).observe(1, READY).observe(2, READY)))
                .containsExactlyInAnyOrder("web.1: is stopping", "web.2: " + reason, "web.3: " + reason);
    }

    @Test
    void aStartFirstEvictionNeedsNoBudget() {
        Scenario web = onOneNode(3).updatePolicy(update -> update.setOrder(UpdateConfig.Order.START_FIRST))
                .maxUnavailable(1).observe(3, TaskState.TASK_STATE_FAILED);

        assertThat(reasons(drain(web))).contains("web.2: is queued");
    }

    @Test
    void aFailedSuccessorIsRetriedAfterTheRestartDelay() {
        Scenario web = drain(onOneNode(1)).fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE);

        assertThat(EvictionGate.of(web.state(), web.service(), web.now()).decisionFor(web.oldest(1)))
                .isEqualTo(new Decision.Retry(web.tasks(1).getLast(), web.now() + 5_000));
        assertThat(reasons(web))
                .containsExactly("web.1: its replacement task failed, and will be retried: FAILURE_KIND_IMAGE");
        assertThat(explanation(web).getUrgency()).isEqualTo(Urgency.URGENCY_WAITS);
    }

    @Test
    void aSuccessorThatExitsWithoutAnErrorHasAReasonToo() {
        Scenario web = drain(onOneNode(1).updatePolicy(update -> update.setOrder(UpdateConfig.Order.START_FIRST)))
                .observe(1, READY).observe(1, TaskState.TASK_STATE_COMPLETE);

        assertThat(reasons(web))
                .containsExactly("web.1: its replacement task failed, and will be retried: ended with exit code 0");
    }

    @Test
    void aSuccessorIsNotBlamedForTheProblemOfTheOldTask() {
        Scenario web = onOneNode(1).taskPolicies(task -> task.setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP));
        web.reportContainer(web.oldest(1), container -> container.setUnhealthy(true));

        assertThat(reasons(drain(web))).containsExactly("web.1: its replacement task is starting");
    }

    @Test
    void anOutdatedTaskIsLeftToTheRollout() {
        assertThat(reasons(drain(onOneNode(3).update("v2")))).contains("web.3: the update in progress moves it");
    }

    @Test
    void theProblemOfAReplacementDoesNotHideWhoMovesTheTask() {
        Scenario web = drain(Scenario.nodes(1).create("v1", 1).settleFor(5_000)).update("v2");

        assertThat(reasons(web)).singleElement().asString().startsWith(
                "web.1: the update in progress moves it, but its replacement task is not running: no suitable node");
    }
}
