package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.Assignments;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests task supervision with an engine that rejects calls or does not respond. */
class FailingEngineTest extends SupervisionTestBase {

    /** The agent restarts while its engine is unreachable, which may last a long time. */
    @Test
    void leavesRunningContainersAloneUntilTheEngineResponds() throws Exception {
        ContainerRuntimeException unreachable =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no engine");
        List<String> calls = List.of("inventory", "find lives", "find ended", "await lives");
        calls.forEach(call -> runtime.fail(call, unreachable));
        runtime.addContainer(SCOPE, "lives", new ContainerState.Running(42));
        runtime.addContainer(SCOPE, "ended", new ContainerState.Exited(0, ""));
        runtime.addContainer(SCOPE, "forgotten", new ContainerState.Running(44));
        registry.close();
        registry = newRegistry(SHORT_TIMEOUT_SETTINGS);
        assertThatThrownBy(() -> registry.adopt("cluster")).isEqualTo(unreachable);
        assertThat(registry.isAdopted()).isFalse();

        registry.apply(Assignments.newBuilder().setComplete(true).addChanged(observedRunning("lives", 42))
                .addChanged(observedRunning("ended", 43)).build());

        awaitState("ended", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("ended").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        calls.forEach(runtime::clearFailure);
        registry.adopt("cluster");
        assertThat(registry.taskIdsWithContainer()).containsExactly("ended", "forgotten", "lives");
        assertThat(states("lives")).isEmpty();
        runtime.terminate("lives", new ContainerState.Exited(3, ""));
        awaitState("lives", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("lives").getError()).isEqualTo("task: non-zero exit (3)");
        assertThat(runtime.calls()).isEmpty();
    }

    @Test
    void aMissingImageRejectsTheTask() throws Exception {
        registry.adopt("cluster");
        runtime.fail("prepare a",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "No such image: web:9"));
        assign("a", TaskState.TASK_STATE_RUNNING);

        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(lastStatus("a").getError()).isEqualTo("No such image: web:9");
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_IMAGE);
        assign("a", TaskState.TASK_STATE_REMOVE);
        assertThat(runtime.calls()).containsExactly("prepare a");
    }

    @Test
    void aRejectedStartFailsTheTaskAndUnblocksItsSuccessor() throws Exception {
        registry.adopt("cluster");
        runtime.fail("start a", new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                "starting container failed: no"));
        assign("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_FAILED);
        registry.apply(changed(successor("b", "a")));
        awaitState("b", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void retriesWhileTheEngineIsUnreachable() throws Exception {
        registry.adopt("cluster");
        ContainerRuntimeException unreachable =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer");
        runtime.fail("start a", unreachable);
        assign("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(TIMEOUT).until(() -> runtime.calls().stream().filter("start a"::equals).count() > 1);
        runtime.clearFailure("start a");
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        runtime.fail("stop a", unreachable);
        assign("a", TaskState.TASK_STATE_SHUTDOWN);
        await().atMost(TIMEOUT).until(() -> runtime.calls().stream().filter("stop a"::equals).count() > 2);
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.clearFailure("stop a");
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void rejectsTheTaskIfTheEngineStaysUnreachable() throws Exception {
        registry.close();
        registry = newRegistry(SHORT_TIMEOUT_SETTINGS);
        registry.adopt("cluster");
        ContainerRuntimeException unreachable =
                new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer");
        runtime.fail("prepare a", unreachable);
        runtime.fail("find a", unreachable);
        assign("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    /** A nightly `docker container prune` removes containers that are waiting to be started. */
    @Test
    void recreatesAContainerRemovedBeforeItsStart() throws Exception {
        registry.adopt("cluster");
        assign("a", TaskState.TASK_STATE_READY);
        awaitState("a", TaskState.TASK_STATE_READY);
        runtime.terminate("a", new ContainerState.Absent());

        assign("a", TaskState.TASK_STATE_RUNNING);

        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "prepare a", "start a");
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_PREPARING, TaskState.TASK_STATE_READY,
                TaskState.TASK_STATE_STARTING, TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void recreatesAMissingNetworkBeforeTheStart() throws Exception {
        registry.adopt("cluster");
        onMissingNetwork = () -> runtime.clearFailure("start a");
        runtime.fail("start a", new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_NETWORK,
                "network shop not found"));
        run("a");
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "start a");
        assertThat(states("a")).doesNotContain(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void waitingForAnExitSurvivesAnEngineRestart() throws Exception {
        registry.adopt("cluster");
        runtime.fail("await a", new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer"));
        run("a");
        runtime.terminate("a", new ContainerState.Exited(2, ""));
        runtime.clearFailure("await a");
        awaitState("a", TaskState.TASK_STATE_FAILED);
    }

    /** Containers keep running while an engine with live-restore is upgraded. */
    @Test
    void watchesTheProcessWhileTheEngineIsUnreachable() throws Exception {
        Process process = new ProcessBuilder("sleep", "100000").start();
        try {
            runtime.addContainer(SCOPE, "a", new ContainerState.Running(process.pid()));
            runtime.fail("await a",
                    new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer"));
            registry.adopt("cluster");
            assign("a", TaskState.TASK_STATE_RUNNING);
            awaitState("a", TaskState.TASK_STATE_RUNNING);
        } finally {
            process.destroyForcibly();
        }
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError())
                .isEqualTo("task: its container exited while the container engine was unresponsive");
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    @Test
    void unavailableLogsDoNotDelayTheStatus() throws Exception {
        registry.close();
        registry = newRegistry(SupervisionSettings.defaults());
        registry.adopt("cluster");
        runtime.block("logs slow");
        runtime.fail("logs broken",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "no logs"));
        for (String task : List.of("slow", "broken")) {
            run(task);
            runtime.terminate(task, new ContainerState.Exited(1, ""));
            awaitState(task, TaskState.TASK_STATE_FAILED);
            assertThat(lastStatus(task).getError()).isEqualTo("task: non-zero exit (1)");
            assertThat(lastStatus(task).getLastOutputList()).isEmpty();
        }
    }

    @Test
    void anExternallyRemovedContainerFailsItsTask() throws Exception {
        registry.adopt("cluster");
        run("a");
        runtime.terminate("a", new ContainerState.Absent());
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: container was removed");
    }

    /** The next retry is an hour away. The managers resend assignments, for example in a new session. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewDesiredStateSkipsTheBackoff(boolean deleted) throws Exception {
        Duration hour = Duration.ofHours(1);
        registry.close();
        registry = newRegistry(new SupervisionSettings(hour, hour, hour, hour, hour, hour, hour));
        registry.adopt("cluster");
        run("a");
        runtime.block("stop a");
        runtime.fail("stop a", new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no answer"));
        assign("a", TaskState.TASK_STATE_SHUTDOWN);
        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("stop a"));

        if (deleted) {
            registry.apply(Assignments.newBuilder().addDeletedTaskIds("a").build());
        } else {
            assign("a", TaskState.TASK_STATE_REMOVE);
            assign("a", TaskState.TASK_STATE_REMOVE);
        }
        runtime.unblock("stop a");

        await().atMost(TIMEOUT).untilAsserted(
                () -> assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a", "stop a"));
    }

    @Test
    void aShutdownOfTheNodeDoesNotUndoADeletion() throws Exception {
        registry.adopt("cluster");
        run("a");
        runtime.block("stop a");
        registry.apply(Assignments.newBuilder().addDeletedTaskIds("a").build());

        registry.shutDown();
        runtime.unblock("stop a");

        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("remove a"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"prepare a", "start a", "await a", "logs a", "remove a"})
    void anInternalErrorDoesNotEndTheSupervision(String call) throws Exception {
        registry.adopt("cluster");
        runtime.throwBug(call, call.startsWith("logs") ? Integer.MAX_VALUE : 1);

        run("a");
        runtime.terminate("a", new ContainerState.Exited(3, ""));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assign("a", TaskState.TASK_STATE_REMOVE);

        await().atMost(TIMEOUT).until(() -> runtime.state("a") instanceof ContainerState.Absent);
        assertThat(lastStatus("a").getError()).isEqualTo("task: non-zero exit (3)");
    }

    @Test
    void anInternalErrorOutsideTheRuntimeDoesNotEndTheSupervision() throws Exception {
        registry.adopt("cluster");
        onMissingNetwork = () -> {
            runtime.clearFailure("start a");
            throw new IllegalStateException("bug");
        };
        runtime.fail("start a", new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_NETWORK, "gone"));

        run("a");

        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "start a");
    }

    @Test
    void aLastingInternalErrorRejectsTheTask() throws Exception {
        registry.close();
        registry = newRegistry(SHORT_TIMEOUT_SETTINGS);
        registry.adopt("cluster");
        runtime.throwBug("prepare a", Integer.MAX_VALUE);

        assign("a", TaskState.TASK_STATE_RUNNING);

        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(lastStatus("a").getError()).isEqualTo("internal error in the agent: see its log");
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    @Test
    void aVolumeDeletionIsRetriedAfterAnInternalError() throws Exception {
        registry.adopt("cluster");
        runtime.throwBug("delete volume data", 1);

        registry.apply(Assignments.newBuilder().addVolumesToDelete("data").build());

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(volumeReports)
                .containsExactly("data: internal error in the agent: see its log", "data: "));
    }
}
