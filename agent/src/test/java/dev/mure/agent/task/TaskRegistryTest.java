package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Neighbour;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** Tests that the agent carries out assignments despite restarts, races and external interference. */
class TaskRegistryTest extends SupervisedTasks {

    /** Otherwise two processes might write to the same volume. */
    @Test
    void nothingStartsBeforeWhatIsLeftOfFormerNodesHasEnded() throws Exception {
        runtime.put(new NodeScope("cluster", "old"), "old-db", new ContainerState.Running(7));
        runtime.put(new NodeScope("cluster", "beside"), "other", new ContainerState.Running(8));
        runtime.put(new NodeScope("elsewhere", "old"), "foreign", new ContainerState.Running(9));
        AtomicInteger settled = new AtomicInteger();
        try (TaskRegistry arriving = newTable(SETTINGS, false, settled::incrementAndGet)) {
            arriving.adopt("cluster");
            assertThat(arriving.predecessors().neighbours()).extracting(Neighbour::getNodeId)
                    .containsExactly("beside", "old");
            runtime.block("clear old-db");
            arriving.apply(Assignments.newBuilder()
                    .setComplete(true)
                    .addFormerNodeIds("old")
                    .addChanged(assignment("db", TaskState.TASK_STATE_RUNNING))
                    .build());
            awaitState("db", TaskState.TASK_STATE_READY);
            assertThat(settled).hasValue(0);

            runtime.open("clear old-db");
            awaitState("db", TaskState.TASK_STATE_RUNNING);
            assertThat(runtime.calls()).containsSubsequence("clear old-db", "remove old-db", "start db");
            assertThat(runtime.state("other")).isEqualTo(new ContainerState.Running(8));
            assertThat(runtime.state("foreign")).isEqualTo(new ContainerState.Running(9));
            assertThat(settled).hasValue(1);
            assertThat(arriving.predecessors().neighbours()).isEmpty();
        }
    }

    @Test
    void aTaskIsPreparedStartedStoppedAndRemoved() throws Exception {
        table.adopt("cluster");

        order("a", TaskState.TASK_STATE_READY);
        awaitState("a", TaskState.TASK_STATE_READY);
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(last("a").getContainer().getId()).isEqualTo("container-a");
        assertThat(last("a").getContainer().getPid()).isEqualTo(100);
        order("a", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        order("a", TaskState.TASK_STATE_REMOVE);
        await().atMost(SOON).until(() -> table.taskIdsWithContainer().isEmpty());

        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a", "remove a");
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_PREPARING, TaskState.TASK_STATE_READY,
                TaskState.TASK_STATE_STARTING, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_SHUTDOWN);
        assertThat(reports.get("a")).extracting(TaskStatus::getMessage)
                .containsExactly("preparing", "prepared", "starting", "started", "shutdown");
    }

    /** Agents of other nodes can reach only these ports. */
    @Test
    void aTaskServesAtItsPublishedPortsWhileItRuns() throws Exception {
        table.adopt("cluster");
        run("a");
        assertThat(table.servingContainer("a", PortConfig.Protocol.TCP, 80)).isEmpty();
        Assignment running = assignment("a", TaskState.TASK_STATE_RUNNING);
        table.apply(changed(running.toBuilder()
                .addEndpointPorts(IngressPort.newBuilder().setTargetPort(80))
                .addEndpointPorts(IngressPort.newBuilder().setTargetPort(53).setProtocol(PortConfig.Protocol.UDP))
                .build()));
        assertThat(table.servingContainer("a", PortConfig.Protocol.TCP, 80))
                .contains(new ContainerRef("a", "container-a"));
        assertThat(table.servingContainer("a", PortConfig.Protocol.TCP, 53)).isEmpty();
        assertThat(table.servingContainer("a", PortConfig.Protocol.UDP, 53)).isPresent();
        assertThat(table.servingContainer("b", PortConfig.Protocol.TCP, 80)).isEmpty();
        runtime.end("a", new ContainerState.Exited(0, ""));
        await().atMost(SOON).until(() -> table.servingContainer("a", PortConfig.Protocol.TCP, 80).isEmpty());
    }

    private static Assignment withLogin(String password) {
        return assignment("a", TaskState.TASK_STATE_READY).toBuilder()
                .setRegistryLogin(RegistryLogin.newBuilder().setUsername("ann").setPassword(password)).build();
    }

    @Test
    void aTaskThatWaitsForARegistrySaysSoAndTriesAgainAtOnceWithANewLogin() throws Exception {
        table.adopt("cluster");
        runtime.registryTrouble("registry r is busy");
        runtime.block("prepare a");
        table.apply(changed(withLogin("old")));
        await().atMost(SOON).until(() -> reports.containsKey("a") && !last("a").getError().isEmpty());
        assertThat(last("a").getState()).isEqualTo(TaskState.TASK_STATE_PREPARING);
        assertThat(last("a").getError()).isEqualTo("registry r is busy");
        assertThat(last("a").getRegistryTrouble()).isTrue();

        table.apply(changed(withLogin("old")));
        runtime.registryTrouble("");
        table.apply(changed(withLogin("new")));
        await().atMost(SOON).until(() -> runtime.calls().equals(List.of("prepare a", "prepare a")));
        runtime.open("prepare a");
        awaitState("a", TaskState.TASK_STATE_READY);
        assertThat(runtime.requests()).last()
                .satisfies(request -> assertThat(request.login()).map(StoredLogin::password).contains("new"));
        assertThat(last("a").getRegistryTrouble()).isFalse();
    }

    @Test
    void endsAreReportedWithTheirExitCode() throws Exception {
        table.adopt("cluster");
        run("a");
        run("b");
        runtime.end("a", new ContainerState.Exited(0, ""));
        runtime.end("b", new ContainerState.Exited(3, ""));

        awaitState("a", TaskState.TASK_STATE_COMPLETE);
        assertThat(last("a").getMessage()).isEqualTo("finished");
        awaitState("b", TaskState.TASK_STATE_FAILED);
        assertThat(last("b").getError()).isEqualTo("task: non-zero exit (3)");
        assertThat(last("b").getContainer().getExitCode()).isEqualTo(3);
        assertThat(last("b").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_APPLICATION);
    }

    /** Simulates `docker restart`. */
    @Test
    void aContainerThatSomebodyStartsAgainIsStopped() throws Exception {
        table.adopt("cluster");
        run("a");
        runtime.end("a", new ContainerState.Exited(0, ""));
        awaitState("a", TaskState.TASK_STATE_COMPLETE);
        for (int restarts = 0; restarts < 2; restarts++) {
            runtime.restart("a");
            await().atMost(SOON).until(() -> runtime.state("a") instanceof ContainerState.Exited);
        }
        order("a", TaskState.TASK_STATE_REMOVE);
        await().atMost(SOON).until(() -> table.taskIdsWithContainer().isEmpty());
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a", "stop a", "remove a");
        assertThat(states("a")).endsWith(TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_COMPLETE);
    }

    @Test
    void aRestartedAgentStopsWhatSomebodyStartedAgainMeanwhile() throws Exception {
        runtime.put(SCOPE, "a", new ContainerState.Exited(0, ""));
        table.adopt("cluster");
        order("a", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        runtime.restart("a");
        await().atMost(SOON).until(() -> runtime.state("a") instanceof ContainerState.Exited);
        assertThat(runtime.calls()).containsExactly("stop a");
    }

    /** The managers were restored from a backup that is older than the report. */
    @Test
    void managersThatKnowLessThanTheyWereToldAreToldAgain() throws Exception {
        table.adopt("cluster");
        run("a");
        run("b");
        order("b", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("b", TaskState.TASK_STATE_SHUTDOWN);
        reports.clear();

        table.apply(changed(known("a", TaskState.TASK_STATE_RUNNING)));
        table.apply(Assignments.newBuilder()
                .setComplete(true)
                .addChanged(known("a", TaskState.TASK_STATE_STARTING))
                .addChanged(known("b", TaskState.TASK_STATE_RUNNING))
                .build());
        awaitState("a", TaskState.TASK_STATE_RUNNING);
        assertThat(last("a").getContainer().getId()).isEqualTo("container-a");
        awaitState("b", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(states("a")).hasSize(1);
        assertThat(states("b")).hasSize(1);

        table.apply(Assignments.newBuilder()
                .setComplete(true)
                .addChanged(known("a", TaskState.TASK_STATE_RUNNING))
                .addChanged(known("b", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        assertThat(states("a")).hasSize(1);
        assertThat(states("b")).hasSize(1);
        assertThat(runtime.calls()).containsOnlyOnce("start a", "start b", "stop b");
    }

    @Test
    void aListOfTasksMayComeInParts() throws Exception {
        table.adopt("cluster");
        run("a");
        run("b");
        run("c");
        reports.clear();

        table.apply(Assignments.newBuilder().setComplete(true).setMore(true)
                .addChanged(known("a", TaskState.TASK_STATE_STARTING)).build());
        table.apply(Assignments.newBuilder().setMore(true)
                .addChanged(known("b", TaskState.TASK_STATE_STARTING)).build());
        table.apply(changed(known("c", TaskState.TASK_STATE_STARTING)));
        for (String task : List.of("a", "b", "c")) {
            awaitState(task, TaskState.TASK_STATE_RUNNING);
        }
        reports.clear();
        table.apply(changed(known("c", TaskState.TASK_STATE_STARTING)));
        assertThat(states("c")).isEmpty();
    }

    @Test
    void theyAreToldOfAnEndThatAnEarlierAgentReported() throws Exception {
        table.adopt("cluster");
        table.apply(Assignments.newBuilder()
                .setComplete(true)
                .addChanged(known("a", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        assertThat(reports).isEmpty();
        table.apply(Assignments.newBuilder()
                .setComplete(true)
                .addChanged(known("a", TaskState.TASK_STATE_RUNNING))
                .build());
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(runtime.calls()).isEmpty();
    }

    @Test
    void aFailedTaskReportsItsLastLines() throws Exception {
        table.adopt("cluster");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            lines.add("\u001B[31mline " + i);
        }
        runtime.output("a", lines);
        run("a");
        runtime.end("a", new ContainerState.Exited(1, ""));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getLastOutputList()).hasSize(10).startsWith("line 2").endsWith("line 11");

        run("b");
        runtime.end("b", new ContainerState.Exited(0, ""));
        awaitState("b", TaskState.TASK_STATE_COMPLETE);
        assertThat(last("b").getLastOutputList()).isEmpty();
    }

    @Test
    void anExecFormatErrorBecomesPartOfTheError() throws Exception {
        table.adopt("cluster");
        runtime.output("a", List.of("exec /bin/app: exec format error"));
        run("a");
        runtime.end("a", new ContainerState.Exited(255, ""));
        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(last("a").getError()).startsWith("task: non-zero exit (255): exec format error: the node is linux/");
    }

    @Test
    void imageAndPortsAreReported() throws Exception {
        table.adopt("cluster");
        PortConfig port = PortConfig.newBuilder().setTargetPort(80).setPublishedPort(32_768).build();
        runtime.ports("a", List.of(port));
        table.apply(
                changed(assignment("a", TaskState.TASK_STATE_READY).toBuilder().setImageDigest("sha256:b").build()));
        awaitState("a", TaskState.TASK_STATE_READY);
        assertThat(last("a").getContainer().getImageDigest()).isEqualTo("sha256:a");
        assertThat(last("a").getContainer().getPortsList()).isEmpty();
        assertThat(runtime.requests()).singleElement().satisfies(
                request -> assertThat(request.imageDigest()).contains("sha256:b"));
        run("a");
        assertThat(last("a").getContainer().getImageDigest()).isEqualTo("sha256:a");
        assertThat(last("a").getContainer().getPortsList()).containsExactly(port);
    }

    @Test
    void anOrderToStopBreaksOffALongPull() throws Exception {
        table.adopt("cluster");
        runtime.block("prepare a");
        order("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(SOON).until(() -> runtime.calls().contains("prepare a"));

        order("a", TaskState.TASK_STATE_SHUTDOWN);

        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(runtime.calls()).containsExactly("prepare a");
    }

    @Test
    void anOrderToRemoveDuringAStopIsFollowedAfterwards() throws Exception {
        table.adopt("cluster");
        run("a");
        runtime.block("stop a");
        order("a", TaskState.TASK_STATE_SHUTDOWN);
        await().atMost(SOON).until(() -> runtime.calls().contains("stop a"));
        order("a", TaskState.TASK_STATE_REMOVE);
        runtime.open("stop a");

        await().atMost(SOON).until(() -> runtime.calls().contains("remove a"));
        assertThat(states("a")).endsWith(TaskState.TASK_STATE_SHUTDOWN).containsOnlyOnce(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aRestartedAgentAdoptsAndDoesNotStartAgain() throws Exception {
        runtime.put(SCOPE, "runs", new ContainerState.Running(42));
        runtime.put(SCOPE, "ended", new ContainerState.Exited(4, ""));
        runtime.put(SCOPE, "created", new ContainerState.Created());
        runtime.put(new NodeScope("cluster", "neighbour"), "foreign", new ContainerState.Running(43));
        table.adopt("cluster");
        assertThat(table.taskIdsWithContainer()).containsExactly("created", "ended", "runs");

        table.apply(Assignments.newBuilder()
                .setComplete(true)
                .addChanged(assignment("runs", TaskState.TASK_STATE_RUNNING).toBuilder()
                        .setObserved(TaskState.TASK_STATE_STARTING))
                .addChanged(assignment("ended", TaskState.TASK_STATE_RUNNING).toBuilder()
                        .setObserved(TaskState.TASK_STATE_RUNNING))
                .addChanged(assignment("created", TaskState.TASK_STATE_RUNNING).toBuilder()
                        .setObserved(TaskState.TASK_STATE_STARTING))
                .build());

        awaitState("runs", TaskState.TASK_STATE_RUNNING);
        awaitState("ended", TaskState.TASK_STATE_FAILED);
        awaitState("created", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).containsExactly("start created");
    }

    @Test
    void whatTheManagersKnowToHaveEndedIsNotStarted() throws Exception {
        table.adopt("cluster");
        table.apply(changed(assignment("a", TaskState.TASK_STATE_RUNNING).toBuilder()
                .setObserved(TaskState.TASK_STATE_FAILED)
                .build()));
        run("b");
        assertThat(runtime.calls()).containsExactly("prepare b", "start b");
        assertThat(reports).doesNotContainKey("a");
    }

    @Test
    void absenceIsNoOrder() throws Exception {
        runtime.put(SCOPE, "a", new ContainerState.Running(42));
        table.adopt("cluster");
        table.apply(Assignments.newBuilder().setComplete(true).build());
        run("b");
        table.apply(Assignments.newBuilder().setComplete(true).build());
        assertThat(table.taskIdsWithContainer()).containsExactly("a", "b");
        assertThat(runtime.state("a")).isInstanceOf(ContainerState.Running.class);
        assertThat(runtime.calls()).doesNotContain("stop a", "remove a");
    }

    @Test
    void aCondemnedContainerIsStoppedAndRemoved() throws Exception {
        runtime.put(SCOPE, "a", new ContainerState.Running(42));
        table.adopt("cluster");
        table.apply(changed(Assignment.newBuilder()
                .setTaskId("a")
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_REMOVE))
                .build()));
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        await().atMost(SOON).until(() -> table.taskIdsWithContainer().isEmpty());
        assertThat(runtime.calls()).containsExactly("stop a", "remove a");
    }

    @Test
    void aForgottenTaskLosesItsContainerWithoutAWord() throws Exception {
        runtime.put(SCOPE, "a", new ContainerState.Exited(0, ""));
        table.adopt("cluster");
        table.apply(Assignments.newBuilder().addForgottenTaskIds("a").addForgottenTaskIds("never heard of").build());
        await().atMost(SOON).until(() -> table.taskIdsWithContainer().isEmpty());
        assertThat(runtime.calls()).containsExactly("remove a");
        assertThat(reports).isEmpty();
    }

    @Test
    void aTaskThatComesBackAfterItWasForgottenIsSupervisedAnew() throws Exception {
        table.adopt("cluster");
        run("a");
        order("a", TaskState.TASK_STATE_REMOVE);
        await().atMost(SOON).until(() -> runtime.calls().contains("remove a"));
        table.apply(Assignments.newBuilder().addForgottenTaskIds("a").build());
        reports.clear();
        order("a", TaskState.TASK_STATE_REMOVE);
        await().atMost(SOON).until(() -> reports.containsKey("a") || !table.taskIdsWithContainer().contains("a"));
    }

    @Test
    void aClosedTableLeavesContainersAlone() throws Exception {
        table.adopt("cluster");
        run("a");
        table.close();
        assertThat(runtime.state("a")).isInstanceOf(ContainerState.Running.class);

        table = newTable();
        table.adopt("cluster");
        order("a", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void errorsAreCut() throws Exception {
        table.adopt("cluster");
        runtime.fail("prepare a",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "x".repeat(5_000)));
        order("a", TaskState.TASK_STATE_RUNNING);
        awaitState("a", TaskState.TASK_STATE_REJECTED);
        assertThat(last("a").getError()).hasSize(1_000).endsWith("…");
    }

    /** The stop assignments race with every stage of a task's startup. */
    @RepeatedTest(20)
    void aThousandTasksRunAndStop() throws Exception {
        table.adopt("cluster");
        List<Assignment> start = new ArrayList<>();
        List<Assignment> stop = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            start.add(assignment("t" + i, TaskState.TASK_STATE_RUNNING));
            stop.add(assignment("t" + i, TaskState.TASK_STATE_SHUTDOWN));
        }
        table.apply(Assignments.newBuilder().addAllChanged(start).build());
        table.apply(Assignments.newBuilder().addAllChanged(stop).build());
        await().atMost(SOON).until(() -> reports.values().stream()
                .filter(all -> all.getLast().getState() == TaskState.TASK_STATE_SHUTDOWN).count() == 1_000);
        for (int i = 0; i < 1_000; i++) {
            assertThat(runtime.state("t" + i)).isNotInstanceOf(ContainerState.Running.class);
        }
    }

    @Test
    void aTaskHasItsDrainPeriodForOpenConnections() throws Exception {
        table.adopt("cluster");
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            CountDownLatch looks = new CountDownLatch(5);
            OpenConnections open = new OpenConnections(Path.of("/proc/self/net"), port -> {
                looks.countDown();
                return port == server.getLocalPort();
            });
            List.of("a", "b").forEach(task -> {
                runtime.connections(task, open);
                run(task);
            });
            try (Socket _ = new Socket(server.getInetAddress(), server.getLocalPort()); Socket _ = server.accept()) {
                drain("a", 3_600);
                drain("b", 3_600);
                assertThat(looks.await(SOON.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
                drain("b", 0);
                awaitState("b", TaskState.TASK_STATE_SHUTDOWN);
                assertThat(runtime.calls()).doesNotContain("stop a");
            }
            awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        }
    }

    private void drain(String taskId, int seconds) {
        table.apply(changed(assignment(taskId, TaskState.TASK_STATE_SHUTDOWN).toBuilder()
                .addEndpointPorts(IngressPort.newBuilder().setTargetPort(80))
                .setDrainPeriod(com.google.protobuf.Duration.newBuilder().setSeconds(seconds))
                .build()));
    }

    @Test
    void aVolumeIsDeletedAsSoonAsNothingKeepsIt() throws Exception {
        table.adopt("cluster");
        runtime.fail("delete volume data",
                new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "volume is in use"));
        table.apply(Assignments.newBuilder().addVolumesToDelete("data").addVolumesToDelete("log").build());
        // Repeat the request while the first deletion is still pending.
        table.apply(Assignments.newBuilder().addVolumesToDelete("data").build());
        await().atMost(SOON).until(() -> runtime.calls().stream().filter("delete volume data"::equals).count() > 2);
        await().atMost(SOON).untilAsserted(
                () -> assertThat(volumes).containsExactlyInAnyOrder("data: volume is in use", "log: "));
        runtime.heal("delete volume data");
        await().atMost(SOON).untilAsserted(() -> assertThat(volumes).last().isEqualTo("data: "));
    }
}
