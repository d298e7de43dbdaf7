package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine.Trait;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.ProcessSignals;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests two nodes with one engine each: the engine of {@code a1} is killed, and that of {@code a2} has a kernel that
 * cannot enforce resource limits.
 */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "kills its engine")
@Tag("long")
@Tag("runtimes")
class EngineFailureIT {

    private static final String IMAGE = "redis:3.0.6";

    @RegisterExtension
    @Order(1)
    static final SharedEngine FAILING_ENGINE = new SharedEngine(Trait.LIVE_RESTORE);

    @RegisterExtension
    @Order(2)
    static final SharedEngine ENGINE_WITHOUT_LIMITS = new SharedEngine(Trait.NO_CONTROLLERS);

    @RegisterExtension
    @Order(3)
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 2), () -> new AgentRuntime.Engines(
            Map.of("a1", FAILING_ENGINE.get().socket(), "a2", ENGINE_WITHOUT_LIMITS.get().socket())));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @AfterEach
    void removeServices() {
        cluster.control().services().forEach(service -> cluster.control().remove(service.getId()));
        await("all tasks are gone").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.control().tasks().isEmpty());
    }

    @Test
    void nodeReportsLimitsThatItsEngineCannotEnforce() {
        assertThat(mure.run("node", "inspect", "a2", "--format", "{{json .Description.Engine}}").succeeded())
                .containsPattern("\"Unsupported\":\\[[^]]*\"resources.limits.nano_cpus\"")
                .contains("\"Ignored\":[\"resources.limits.memory_bytes\"");
        await("a warning is shown").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> cluster.agent("a2").log()
                .contains("Service settings ignored on this node: resources.limits.memory_bytes"));

        createService("half", 2, "--limit-cpu", "0.5");
        assertThat(cluster.control().tasks("half")).as("would be rejected elsewhere")
                .extracting(TaskView::getNodeName).containsOnly("a1");
        createService("small", 2, "--limit-memory", "64M");
        assertThat(cluster.control().tasks("small")).as("runs everywhere")
                .extracting(TaskView::getNodeName).contains("a2");
    }

    @Test
    void runningTasksAreUntouchedWhileTheEngineIsDown() {
        mure.run("node", "update", "--availability", "pause", "a2").succeeded();
        createService("web", 2);
        createService("ends", 1);
        mure.run("node", "update", "--availability", "active", "a2").succeeded();
        List<TaskView> web = cluster.control().tasks("web");
        TaskView victim = cluster.control().tasks("ends").getFirst();

        FAILING_ENGINE.get().kill();

        await("the node reports the failure").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(nodeStatuses()).contains("a1 Ready \"the container engine is unhealthy: ",
                        "a2 Ready \n"));
        cluster.agent("a1").kill();
        cluster.agent("a1").start();
        // By the time this task's replacement runs, any task that is wrongly replaced because of the unresponsive
        // engine would have been replaced too.
        ProcessSignals.send("KILL", pid(victim));
        await("exited tasks are rescheduled elsewhere").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> cluster.control()
                        .tasks("ends").stream().anyMatch(task -> isRunning(task) && task.getNodeName().equals("a2")));
        createService("late", 2);
        assertThat(cluster.control().tasks("late")).extracting(TaskView::getNodeName).containsOnly("a2");
        assertUntouched(web);

        FAILING_ENGINE.get().restart();

        await("the node has recovered").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> nodeStatuses().equals("a1 Ready \na2 Ready \nm1 Ready \n"));
        createService("next", 2);
        assertThat(cluster.control().tasks("next")).extracting(TaskView::getNodeName).contains("a1");
        assertUntouched(web);
    }

    private void createService(String name, int replicas, String... flags) {
        List<String> command = new ArrayList<>(List.of("service", "create", "--name", name, "--replicas",
                Integer.toString(replicas), "--update-monitor", "0s"));
        command.addAll(List.of(flags));
        command.add(IMAGE);
        mure.run(command.toArray(String[]::new)).succeeded();
    }

    private String nodeStatuses() {
        return mure.run("node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.Error}}").succeeded();
    }

    /** Asserts that the same tasks run in the same containers, and that their processes are alive. */
    private void assertUntouched(List<TaskView> before) {
        List<TaskView> current = cluster.control().tasks(before.getFirst().getServiceName());
        assertThat(current).allMatch(EngineFailureIT::isRunning)
                .extracting(task -> task.getTask().getId(), EngineFailureIT::pid)
                .containsExactlyInAnyOrderElementsOf(before.stream()
                        .map(task -> tuple(task.getTask().getId(), pid(task))).toList());
        assertThat(current).allMatch(task -> ProcessHandle.of(pid(task)).filter(ProcessHandle::isAlive).isPresent());
    }

    private static boolean isRunning(TaskView task) {
        return task.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING;
    }

    private static long pid(TaskView task) {
        return task.getTask().getStatus().getContainer().getPid();
    }
}
