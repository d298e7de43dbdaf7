package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.Assignments;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests task supervision with an engine that rejects calls or does not respond. */
class FailingEngineTest extends SupervisedTasks {

    /** The agent restarts while its engine is unreachable, which may last a long time. */
    @Test
    void whatRunsIsLeftAloneUntilTheEngineAnswers() throws Exception {
        ContainerRuntimeException away =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no engine");
        List<String> calls = List.of("inventory", "find lives", "find ended", "await lives");
        calls.forEach(call -> runtime.fail(call, away));
        runtime.put(SCOPE, "lives", new ContainerState.Running(42));
        runtime.put(SCOPE, "ended", new ContainerState.Exited(0, ""));
        runtime.put(SCOPE, "forgotten", new ContainerState.Running(44));
        table.close();
        table = newTable(IMPATIENT);
        assertThatThrownBy(() -> table.adopt("cluster")).isEqualTo(away);
        assertThat(table.isAdopted()).isFalse();

        table.apply(Assignments.newBuilder().setComplete(true).addChanged(reported("lives", 42))
                .addChanged(reported("ended", 43)).build());

        awaitState("ended", TaskState.TASK_STATE_FAILED);
        assertThat(last("ended").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        calls.forEach(runtime::heal);
        table.adopt("cluster");
        assertThat(table.taskIdsWithContainer()).containsExactly("ended", "forgotten", "lives");
        assertThat(states("lives")).isEmpty();
        runtime.end("lives", new ContainerState.Exited(3, ""));
        awaitState("lives", TaskState.TASK_STATE_FAILED);
        assertThat(last("lives").getError()).isEqualTo("task: non-zero exit (3)");
        assertThat(runtime.calls()).isEmpty();
    }

    @Test
    void aMissingImageRejectsTheTask() throws Exception {
        table.adopt("cluster");
        runtime.fail("prepare a",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "No such image: web:9"));
        order("a", TaskState.TASK_STATE_RUNNING);

        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(last("a").getError()).isEqualTo("No such image: web:9");
        assertThat(last("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_IMAGE);
        order("a", TaskState.TASK_STATE_REMOVE);
        assertThat(runtime.calls()).containsExactly("prepare a");
    }

    @Test
    void aRefusedStartFailsTheTaskWhichThenCountsAsEnded() throws Exception {
        table.adopt("cluster");
        runtime.fail("start a", new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                "starting container failed: no"));
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_FAILED);
        table.apply(changed(after("b", "a")));
        awaitState("b", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anEngineThatDoesNotAnswerIsTriedAgain() throws Exception {
        table.adopt("cluster");
        ContainerRuntimeException unreachable =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer");
        runtime.fail("start a", unreachable);
        order("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(SOON).until(() -> runtime.calls().stream().filter("start a"::equals).count() > 1);
        runtime.heal("start a");
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        runtime.fail("stop a", unreachable);
        order("a", TaskState.TASK_STATE_SHUTDOWN);
        await().atMost(SOON).until(() -> runtime.calls().stream().filter("stop a"::equals).count() > 2);
        assertThat(last("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.heal("stop a");
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void anEngineThatNeverAnswersIsGivenUp() throws Exception {
        table.close();
        table = newTable(IMPATIENT);
        table.adopt("cluster");
        ContainerRuntimeException unreachable =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer");
        runtime.fail("prepare a", unreachable);
        runtime.fail("find a", unreachable);
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(last("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    /** A nightly `docker container prune` removes containers that are waiting to be started. */
    @Test
    void aContainerThatWasTakenAwayBeforeItsStartIsMadeAnew() throws Exception {
        table.adopt("cluster");
        order("a", TaskState.TASK_STATE_READY);
        awaitState("a", TaskState.TASK_STATE_READY);
        runtime.end("a", new ContainerState.Absent());

        order("a", TaskState.TASK_STATE_RUNNING);

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "prepare a", "start a");
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_PREPARING, TaskState.TASK_STATE_READY,
                TaskState.TASK_STATE_STARTING, TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aNetworkThatWasTakenAwayIsMadeAnewBeforeTheStart() throws Exception {
        table.adopt("cluster");
        onMissingNetwork = () -> runtime.heal("start a");
        runtime.fail("start a", new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_NETWORK,
                "network shop not found"));
        run("a");
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "start a");
        assertThat(states("a")).doesNotContain(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void waitingForAnEndSurvivesARestartOfTheEngine() throws Exception {
        table.adopt("cluster");
        runtime.fail("await a", new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer"));
        run("a");
        runtime.end("a", new ContainerState.Exited(2, ""));
        runtime.heal("await a");
        awaitState("a", TaskState.TASK_STATE_FAILED);
    }

    /** Containers keep running while an engine with live-restore is upgraded. */
    @Test
    void whileTheEngineIsAwayTheProcessTellsWhetherAContainerRuns() throws Exception {
        Process process = new ProcessBuilder("sleep", "100000").start();
        try {
            runtime.put(SCOPE, "a", new ContainerState.Running(process.pid()));
            runtime.fail("await a",
                    new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer"));
            table.adopt("cluster");
            order("a", TaskState.TASK_STATE_RUNNING);
            awaitState("a", TaskState.TASK_STATE_RUNNING);
        } finally {
            process.destroyForcibly();
        }
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getError())
                .isEqualTo("task: its container ended while the container engine did not answer");
        assertThat(last("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    @Test
    void anEngineThatDoesNotSayTheLastLinesDoesNotHoldUpTheStatus() throws Exception {
        table.adopt("cluster");
        runtime.block("logs slow");
        runtime.fail("logs broken",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "no logs"));
        for (String task : List.of("slow", "broken")) {
            run(task);
            runtime.end(task, new ContainerState.Exited(1, ""));
            awaitState(task, TaskState.TASK_STATE_FAILED);
            assertThat(last(task).getError()).isEqualTo("task: non-zero exit (1)");
            assertThat(last(task).getLastOutputList()).isEmpty();
        }
    }

    @Test
    void aContainerThatSomebodyRemovedIsAFailure() throws Exception {
        table.adopt("cluster");
        run("a");
        runtime.end("a", new ContainerState.Absent());
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getError()).isEqualTo("task: container was removed");
    }
}
