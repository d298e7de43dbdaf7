package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.TextFormat;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a container's health affects the state of its task. */
class TaskHealthTest extends SupervisionTestBase {

    @Test
    void aTaskWithAHealthCheckIsRunningOnceHealthy() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Starting());
        assign("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(TIMEOUT).until(() -> runtime.state("a") instanceof ContainerState.Running);
        awaitState("a", TaskState.TASK_STATE_STARTING);

        runtime.setHealth("a", new ContainerHealth.Healthy());

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_PREPARING, TaskState.TASK_STATE_STARTING,
                TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void eachChangeOfAProvisionalResultIsReportedOnceAndStopsNothing() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Provisional(true));
        run("a");
        awaitProvisional(ProvisionalHealth.PASSING);

        runtime.setHealth("a", new ContainerHealth.Provisional(false));
        awaitProvisional(ProvisionalHealth.FAILING);
        runtime.setHealth("a", new ContainerHealth.Healthy());
        awaitProvisional(ProvisionalHealth.NOT_PROVISIONAL);

        assertThat(states("a")).filteredOn(TaskState.TASK_STATE_RUNNING::equals).hasSize(3);
        assertThat(runtime.calls()).containsExactly("prepare a", "start a");
    }

    @Test
    void aRestartedAgentReportsThatTheEngineHasPassedMeanwhile() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Healthy());
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");
        Assignment.Builder assignment = observedRunning("a", 42).toBuilder();
        assignment.getContainerBuilder().setProvisionalHealth(ProvisionalHealth.FAILING);

        registry.apply(changed(assignment.build()));

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        awaitProvisional(ProvisionalHealth.NOT_PROVISIONAL);
    }

    @Test
    void thePassThatAnOlderAgentReportedStaysFinal() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Provisional(false));
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");

        registry.apply(changed(observedRunning("a", 42).toBuilder()
                .setDesired(assignment("a", TaskState.TASK_STATE_SHUTDOWN).getDesired()).build()));

        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        awaitProvisional(ProvisionalHealth.NOT_PROVISIONAL);
    }

    private void awaitProvisional(ProvisionalHealth expected) {
        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getProvisionalHealth() == expected);
    }

    @Test
    void anUnhealthyTaskIsStoppedAndThenFails() throws Exception {
        registry.adopt("cluster");
        runtime.setOutput("a", List.of("listening", "stuck"));
        runtime.setHealth("a", new ContainerHealth.Healthy());
        run("a");
        runtime.block("stop a");
        runtime.setHealth("a", new ContainerHealth.Unhealthy("no answer"));
        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("stop a"));
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.unblock("stop a");

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: unhealthy container: no answer");
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_APPLICATION);
        assertThat(lastStatus("a").getLastOutputList()).containsExactly("listening", "stuck");
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            args: 'migrate'                                   | the image's HEALTHCHECK failed (--no-healthcheck turns it off): bad
            command: 'migrate' health { retries: 1 }          | the image's HEALTHCHECK failed (--no-healthcheck turns it off): bad
            args: 'migrate' health { test: ['CMD', 'check'] } | bad
            """)
    void aFailureNamesTheImagesCheckIfTheTaskHasItsOwnCommand(String container, String error) throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Unhealthy("bad"));
        Assignment.Builder assignment = assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder();
        TextFormat.merge(container, assignment.getSpecBuilder().getContainerBuilder());

        registry.apply(changed(assignment.build()));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: unhealthy container: " + error);
        assertThat(lastStatus("a").getErrorReason().getCode())
                .isEqualTo(error.equals("bad") ? Code.UNHEALTHY : Code.IMAGE_HEALTH_CHECK_FAILED);
    }

    @Test
    void aTaskThatNeverBecameHealthyAlsoFails() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Starting());
        assign("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_STARTING);
        runtime.setHealth("a", new ContainerHealth.Unhealthy(""));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(states("a")).doesNotContain(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anAdoptedTaskStaysRunningUntilItIsUnhealthy() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Starting());
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");
        registry.apply(changed(assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder()
                .setObserved(TaskState.TASK_STATE_RUNNING)
                .build()));
        runtime.setHealth("a", new ContainerHealth.Healthy());
        runtime.setHealth("a", new ContainerHealth.Unhealthy("bad"));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void aTaskStoppedAsUnhealthyByAnEarlierAgentFails() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Unhealthy("bad"));
        runtime.addContainer(SCOPE, "a", new ContainerState.Exited(0, ""));
        registry.adopt("cluster");
        assign("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: unhealthy container: bad");
    }

    @Test
    void aStartingTaskReportsItsLastCheckUntilItRuns() throws Exception {
        registry.adopt("cluster");
        runtime.setHealth("a", new ContainerHealth.Starting());
        runtime.setFailedCheck(FailedCheck.exited(1, "no database"));
        assign("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_STARTING);

        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().hasLastCheck());
        assertThat(lastStatus("a").getContainer().getLastCheck().getOutput()).isEqualTo("no database");
        assertThat(lastStatus("a").getError()).isEmpty();
        runtime.setHealth("a", new ContainerHealth.Healthy());
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        assertThat(lastStatus("a").getContainer().hasLastCheck()).isFalse();
        assertThat(states("a")).filteredOn(TaskState.TASK_STATE_STARTING::equals).hasSize(2);
    }

    @Test
    void aRestartedAgentGoesOnCountingTheResults() throws Exception {
        runtime.setHealth("a", new ContainerHealth.Starting());
        runtime.setFailedCheck(FailedCheck.TIMED_OUT);
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");
        Assignment.Builder assignment = observedRunning("a", 42).toBuilder().setObserved(TaskState.TASK_STATE_STARTING);
        assignment.getContainerBuilder().getLastCheckBuilder().setOutcome("exit code 1").setNumber(4);

        registry.apply(changed(assignment.build()));

        awaitState("a", TaskState.TASK_STATE_STARTING);
        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getLastCheck().getNumber() == 5);
    }
}
