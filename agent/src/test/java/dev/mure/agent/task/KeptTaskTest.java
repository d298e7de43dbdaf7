package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.Assignment;
import dev.mure.v1.TaskSpec.UnhealthyAction;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests the unhealthy action {@code keep}. */
class KeptTaskTest extends SupervisionTestBase {

    private void assign(UnhealthyAction action) {
        Assignment.Builder assignment = assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder();
        assignment.getSpecBuilder().setUnhealthyAction(action);
        registry.apply(changed(assignment.build()));
    }

    /** The setting reaches a task that already runs. */
    private void runUntilKept() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Healthy());
        run("a");
        assign(UnhealthyAction.KEEP);
        runtime.setHealth("a", new ContainerHealth.Unhealthy("no quorum"));
        awaitUnhealthy(true);
    }

    private void awaitUnhealthy(boolean expected) {
        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getUnhealthy() == expected);
    }

    @Test
    void aKeptTaskIsReportedUntilItsCheckPasses() throws Exception {
        runUntilKept();
        assertThat(lastStatus("a").getContainer().getLastCheck().getOutput()).isEqualTo("no quorum");

        runtime.setHealth("a", new ContainerHealth.Healthy());

        awaitUnhealthy(false);
        assertThat(states("a")).filteredOn(TaskState.TASK_STATE_RUNNING::equals).hasSize(3);
        assertThat(runtime.calls()).containsExactly("prepare a", "start a");
    }

    @Test
    void aKeptTaskIsStoppedOnceTheSettingIsRemoved() throws Exception {
        runUntilKept();

        assign(UnhealthyAction.UNHEALTHY_ACTION_UNSPECIFIED);

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: unhealthy container: no quorum");
        assertThat(states("a")).filteredOn(TaskState.TASK_STATE_RUNNING::equals).hasSize(2);
    }

    @Test
    void aKeptTaskThatExitsFailsWithItsExitCode() throws Exception {
        runUntilKept();

        runtime.terminate("a", new ContainerState.Exited(3, "", false));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: non-zero exit (3)");
    }

    @Test
    void aTaskThatWasNeverHealthyKeepsStarting() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Unhealthy("loading"));
        assign(UnhealthyAction.KEEP);
        await().atMost(TIMEOUT).until(() -> runtime.state("a") instanceof ContainerState.Running);
        run("b");

        runtime.setHealth("a", new ContainerHealth.Healthy());

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).doesNotContain("stop a");
    }

    @Test
    void aRestartedAgentReturnsAKeptTaskOnlyOnceItsCheckPasses() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Starting());
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");
        Assignment.Builder assignment = observedRunning("a", 42).toBuilder();
        assignment.getSpecBuilder().setUnhealthyAction(UnhealthyAction.KEEP);
        assignment.getContainerBuilder().setUnhealthy(true);
        registry.apply(changed(assignment.build()));
        run("b");
        assertThat(states("a")).isEmpty();

        runtime.setHealth("a", new ContainerHealth.Healthy());

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(lastStatus("a").getContainer().getUnhealthy()).isFalse();
    }
}
