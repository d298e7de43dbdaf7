package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a container's health affects the state of its task. */
class TaskHealthTest extends SupervisedTasks {

    @Test
    void aTaskWithACheckRunsWhenItIsHealthy() throws Exception {
        table.adopt("cluster");
        runtime.health("a", new ContainerHealth.Starting());
        order("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(SOON).until(() -> runtime.state("a") instanceof ContainerState.Running);
        awaitState("a", TaskState.TASK_STATE_STARTING);

        runtime.health("a", new ContainerHealth.Healthy());

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_PREPARING, TaskState.TASK_STATE_STARTING,
                TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anUnhealthyTaskIsStoppedAndThenFails() throws Exception {
        table.adopt("cluster");
        runtime.output("a", List.of("listening", "stuck"));
        runtime.health("a", new ContainerHealth.Healthy());
        run("a");
        runtime.block("stop a");
        runtime.health("a", new ContainerHealth.Unhealthy("no answer"));
        await().atMost(SOON).until(() -> runtime.calls().contains("stop a"));
        assertThat(last("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.open("stop a");

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getError()).isEqualTo("task: unhealthy container: no answer");
        assertThat(last("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_APPLICATION);
        assertThat(last("a").getLastOutputList()).containsExactly("listening", "stuck");
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a");
    }

    @Test
    void anUnhealthyTaskThatNeverRanFailsToo() throws Exception {
        table.adopt("cluster");
        runtime.health("a", new ContainerHealth.Starting());
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_STARTING);
        runtime.health("a", new ContainerHealth.Unhealthy(""));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(states("a")).doesNotContain(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anAdoptedTaskThatWasRunningStaysRunningUntilItIsUnhealthy() throws Exception {
        runtime.health("a", new ContainerHealth.Starting());
        runtime.put(SCOPE, "a", new ContainerState.Running(42));
        table.adopt("cluster");
        table.apply(changed(assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder()
                .setObserved(TaskState.TASK_STATE_RUNNING)
                .build()));
        runtime.health("a", new ContainerHealth.Healthy());
        runtime.health("a", new ContainerHealth.Unhealthy("bad"));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void aTaskThatWasStoppedAsUnhealthyByAnEarlierAgentHasFailed() throws Exception {
        runtime.health("a", new ContainerHealth.Unhealthy("bad"));
        runtime.put(SCOPE, "a", new ContainerState.Exited(0, ""));
        table.adopt("cluster");
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getError()).isEqualTo("task: unhealthy container: bad");
    }
}
