package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.DirectoryVolumeHost;
import dev.mure.agent.task.probe.SampleProbes;
import dev.mure.agent.task.probe.ScriptedServer;
import dev.mure.v1.Assignment;
import dev.mure.v1.FailureKind;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.IngressPort;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a health probe, against a real server, affects the state of its task. */
class TaskProbeTest extends SupervisionTestBase {

    private static final HealthConfig PROBE = SampleProbes.withStartPeriod("/up");

    @AutoClose
    private final ScriptedServer server = new ScriptedServer(ScriptedServer.UNAVAILABLE);

    TaskProbeTest() throws IOException {
        runtime.setEndpoint("a", 80, server.address());
    }

    private void assignProbed(TaskState observed, HealthConfig health) throws Exception {
        registry.adopt("cluster");
        Assignment.Builder assignment = observedAs("a", observed).toBuilder();
        assignment.getSpecBuilder().getContainerBuilder().setHealth(health);
        registry.apply(changed(assignment.build()));
    }

    private void awaitMoreProbes() {
        int target = server.requests().size() + 3;
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(2)).until(() -> server.requests().size() >= target);
    }

    @Test
    void aTaskRunsWhileItsProbeSucceeds() throws Exception {
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE);
        awaitMoreProbes();
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_STARTING);

        server.respondWith(ScriptedServer.OK);
        awaitState("a", TaskState.TASK_STATE_RUNNING);
        server.respondWith(ScriptedServer.UNAVAILABLE);
        awaitState("a", TaskState.TASK_STATE_FAILED);

        assertThat(lastStatus("a").getError()).isEqualTo("task: unhealthy container: GET /up on port 80: status 503");
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_APPLICATION);
        assertThat(runtime.calls()).containsExactly("prepare a", "start a", "stop a");
        assertThat(runtime.requests()).singleElement().satisfies(request -> {
            assertThat(request.spec().getHealth()).isEqualTo(HealthConfig.newBuilder().addTest("NONE").build());
            assertThat(request.endpointPorts()).extracting(IngressPort::getTargetPort).containsExactly(80);
        });
    }

    @Test
    void aKeptTaskIsProbedUntilItRecovers() throws Exception {
        server.respondWith(ScriptedServer.OK);
        registry.adopt("cluster");
        Assignment.Builder assignment = observedAs("a", TaskState.TASK_STATE_ASSIGNED).toBuilder();
        assignment.getSpecBuilder().setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP).getContainerBuilder()
                .setHealth(PROBE);
        registry.apply(changed(assignment.build()));
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        server.respondWith(ScriptedServer.UNAVAILABLE);
        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getUnhealthy());
        server.respondWith(ScriptedServer.OK);
        await().atMost(TIMEOUT).until(() -> !lastStatus("a").getContainer().getUnhealthy());

        assertThat(runtime.calls()).containsExactly("prepare a", "start a");
    }

    @Test
    void aRedirectIsReportedOnceAndWithdrawnWhenItEnds() throws Exception {
        server.respondWith("HTTP/1.1 301 Moved Permanently\r\n\r\n");
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE);
        awaitState("a", TaskState.TASK_STATE_RUNNING);
        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getProbeWarning().contains("status 301"));
        int reports = states("a").size();
        awaitMoreProbes();
        assertThat(states("a")).hasSize(reports);

        server.respondWith(ScriptedServer.OK);

        await().atMost(TIMEOUT).until(() -> lastStatus("a").getContainer().getProbeWarning().isEmpty());
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anAdoptedTaskIsPastItsStartPeriod() throws Exception {
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        assignProbed(TaskState.TASK_STATE_RUNNING, PROBE);

        awaitState("a", TaskState.TASK_STATE_FAILED);

        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void failuresDoNotCountWhileTheEngineIsUnreachable() throws Exception {
        server.respondWith(ScriptedServer.OK);
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE);
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        runtime.fail("find a", new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "down"));
        server.respondWith(ScriptedServer.UNAVAILABLE);
        awaitMoreProbes();
        assertThat(runtime.calls()).doesNotContain("stop a");

        runtime.clearFailure("find a");
        awaitState("a", TaskState.TASK_STATE_FAILED);
    }

    @Test
    void aProbeThatOverlapsAPauseDoesNotCount(@TempDir Path directory) throws Exception {
        DirectoryVolumeHost host = new DirectoryVolumeHost(directory);
        runtime.setVolumeHost(host);
        server.respondWith(ScriptedServer.OK);
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE);
        awaitState("a", TaskState.TASK_STATE_RUNNING);

        // Each probe begins before a pause, and ends after it.
        Set<Long> begun = ConcurrentHashMap.newKeySet();
        host.pausedSince = began -> !begun.add(began);
        awaitMoreProbes();
        server.respondWith(ScriptedServer.UNAVAILABLE);
        awaitMoreProbes();
        awaitMoreProbes();
        assertThat(runtime.calls()).doesNotContain("stop a");

        host.pausedSince = _ -> false;
        awaitState("a", TaskState.TASK_STATE_FAILED);
    }

    @Test
    void anExitIsReportedWithItsCode() throws Exception {
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE);
        awaitMoreProbes();

        runtime.terminate("a", new ContainerState.Exited(3, ""));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: non-zero exit (3)");
    }

    @Test
    void aContainerWithoutAnAddressFailsWithAdvice() throws Exception {
        assignProbed(TaskState.TASK_STATE_ASSIGNED, PROBE.toBuilder().clearStartPeriod()
                .setProbe(PROBE.getProbe().toBuilder().setPort(81)).build());

        awaitState("a", TaskState.TASK_STATE_FAILED);

        assertThat(lastStatus("a").getError()).endsWith("cannot reach the container: use a health check command");
    }
}
