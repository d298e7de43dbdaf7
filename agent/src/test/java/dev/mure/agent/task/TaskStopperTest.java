package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerRuntimeException.Kind;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.StopSignal.Disposition;
import dev.mure.agent.task.StopRecord.Phase;
import dev.mure.features.ProtoTime;
import dev.mure.testing.StoredSamples;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the stop of the task `a`, which survives its stop signal. */
class TaskStopperTest extends SupervisionTestBase {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration SHORT = Duration.ofMillis(100);

    @TempDir
    Path state;

    @Override
    StopRecords stopRecords() {
        return StopRecords.open(state, new DiskMonitor());
    }

    @BeforeEach
    void runTask() throws Exception {
        runtime.setDisposition("a", Disposition.CAUGHT);
        runtime.setHealth("a", new ContainerHealth.Healthy());
        registry.adopt("cluster");
        run("a");
    }

    @Test
    void neitherARestartNorARemovalSignalsAgain() throws Exception {
        stop(HOUR);
        awaitPhase(Phase.SENT);
        restartAgent();
        stop(HOUR);
        registry.apply(changed(withGrace(TaskState.TASK_STATE_REMOVE, SHORT).build()));

        awaitKill("100ms", "stop a");
        registry.apply(Assignments.newBuilder().addDeletedTaskIds("a").build());
        await().untilAsserted(() -> assertThat(state.resolve("stops")).isEmptyDirectory());
    }

    @Test
    void theGracePeriodRunsWhileTheAgentIsAway() throws Exception {
        Duration grace = TIMEOUT.plusSeconds(5);
        stopRecords().put("a", new StopRecord(100, Phase.SENT, System.nanoTime() - grace.toNanos(), Duration.ZERO));
        restartAgent();
        stop(grace);

        awaitKill("15s");
    }

    @Test
    void aLongerGracePeriodExtendsTheWaitAndZeroEndsIt() {
        runtime.block("stop a");
        stop(Duration.ofMillis(1));
        await().until(() -> runtime.calls().contains("stop a"));
        stop(HOUR);
        runtime.unblock("stop a");
        await().during(SHORT).until(() -> phase().equals(Optional.of(Phase.SENT)));

        stop(Duration.ZERO);
        awaitKill("0s", "stop a");
    }

    @Test
    void aGracePeriodOfZeroEndsTheDrain() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                Socket _ = new Socket(server.getInetAddress(), server.getLocalPort());
                Socket _ = server.accept()) {
            CountDownLatch draining = new CountDownLatch(1);
            runtime.setOpenConnections("a", new OpenConnections(Path.of("/proc/self/net"), port -> {
                draining.countDown();
                return port == server.getLocalPort();
            }));
            for (Duration grace : List.of(HOUR, Duration.ZERO)) {
                Assignment.Builder drained = withGrace(TaskState.TASK_STATE_SHUTDOWN, grace);
                drained.setDrainPeriod(ProtoTime.toProto(HOUR)).addEndpointPortsBuilder().setTargetPort(80);
                registry.apply(changed(drained.build()));
                draining.await();
            }
            awaitKill("0s");
        }
    }

    @ParameterizedTest
    @CsvSource({"DROPPED, DROPPED, true", "DROPPED, CAUGHT, false", "CAUGHT, DROPPED, false", "OTHER, OTHER, false"})
    void repeatsOnlyASignalThatWasCertainlyDropped(Disposition before, Disposition after, boolean repeated) {
        runtime.setDisposition("a", before);
        runtime.block("stop a");
        stop(HOUR);
        await().until(() -> runtime.calls().contains("stop a"));
        runtime.setDisposition("a", after);
        runtime.unblock("stop a");
        awaitPhase(repeated ? Phase.DROPPED : Phase.SENT);

        runtime.setDisposition("a", Disposition.CAUGHT);
        awaitPhase(Phase.SENT);
        stop(SHORT);
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(runtime.calls()).filteredOn("stop a"::equals).hasSize(repeated ? 2 : 1);
    }

    @Test
    void aLostResponseDoesNotRepeatTheSignal() {
        runtime.fail("respond a", new ContainerRuntimeException(Kind.UNREACHABLE, "no response"));
        stop(SHORT);
        awaitKill("100ms", "stop a");
    }

    @Test
    void sendsASignalThatTheEarlierAgentHadOnlyRecorded() throws Exception {
        runtime.block("stop a");
        stop(SHORT);
        await().until(() -> runtime.calls().contains("stop a"));
        runtime.block("stop a"); // Replaces the gate, so that the first call never passes.
        runtime.unblock("stop a");
        restartAgent();
        stop(SHORT);
        awaitKill("100ms", "stop a", "stop a");
    }

    @Test
    void anOutageOfTheEngineDoesNotUseUpTheGracePeriodButARejectedSignalDoes() {
        runtime.fail("stop a", new ContainerRuntimeException(Kind.UNREACHABLE, "no response"));
        stop(Duration.ofMillis(1));
        await().until(() -> runtime.calls().size() > 10);
        assertThat(runtime.calls()).doesNotContain("kill a");

        runtime.fail("stop a", new ContainerRuntimeException(Kind.INFRASTRUCTURE, "invalid signal"));
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aRestartedAgentCompletesTheStopOfATaskThatIsHealthyAgain() throws Exception {
        registry.apply(changed(withGrace(TaskState.TASK_STATE_RUNNING, HOUR).build()));
        runtime.setHealth("a", new ContainerHealth.Unhealthy("stuck"));
        awaitPhase(Phase.SENT);
        runtime.setHealth("a", new ContainerHealth.Healthy());
        restartAgent();
        registry.apply(changed(withGrace(TaskState.TASK_STATE_RUNNING, SHORT).build()));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(runtime.calls()).containsOnlyOnce("stop a", "kill a");
    }

    @ParameterizedTest
    @CsvSource({"KILLED, 137, true", "KILLED, 0, false", "SENT, 137, false"})
    void aRestartedAgentReportsOnlyAKillAfterTheGracePeriod(Phase phase, int exitCode, boolean killed)
            throws Exception {
        stopRecords().put("a", StopRecord.now(100, phase));
        restartAgent();
        runtime.block("kill a");
        stop(HOUR);
        runtime.terminate("a", new ContainerState.Exited(exitCode, ""));

        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(lastStatus("a").getContainer().hasKilledAfter()).isEqualTo(killed);
    }

    @Test
    void anUnwritableDiskDoesNotPreventTheStop() throws Exception {
        Files.delete(state.resolve("stops"));
        Files.createFile(state.resolve("stops"));
        restartAgent();
        stop(SHORT);
        awaitKill("100ms", "stop a");
    }

    @Test
    void readsFormat1AndDeletesTheRecordsOfMissingContainers() throws Exception {
        StoredSamples.unpack("stops-1.zip", state);
        StopRecords records = stopRecords();
        assertThat(List.of("a", "b", "c", "d")).map(task -> records.get(task).orElseThrow())
                .allMatch(record -> record.age().toSeconds() > 0)
                .map(record -> record.pid() + " " + record.phase() + " " + record.expiredGrace().toSeconds())
                .containsExactly("100 SENDING 0", "101 DROPPED 0", "102 SENT 0", "103 KILLED 90");

        restartAgent();
        assertThat(state.resolve("stops").toFile().list()).containsExactly("a.100.SENDING.1000.0");
    }

    private void restartAgent() throws Exception {
        registry.close();
        registry = newRegistry();
        registry.adopt("cluster");
    }

    private void stop(Duration grace) {
        registry.apply(changed(withGrace(TaskState.TASK_STATE_SHUTDOWN, grace).build()));
    }

    private static Assignment.Builder withGrace(TaskState desired, Duration grace) {
        Assignment.Builder assignment = assignment("a", desired).toBuilder();
        assignment.getSpecBuilder().getContainerBuilder().setStopGracePeriod(ProtoTime.toProto(grace));
        return assignment;
    }

    private Optional<Phase> phase() {
        return stopRecords().get("a").map(StopRecord::phase);
    }

    private void awaitPhase(Phase phase) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(phase()).contains(phase));
    }

    private void awaitKill(String grace, String... signals) {
        awaitState("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(runtime.calls()).filteredOn("stop a"::equals).containsExactly(signals);
        assertThat(lastStatus("a").getMessage()).isEqualTo("killed after its grace period of " + grace);
        assertThat(lastStatus("a").getContainer().hasKilledAfter()).isTrue();
        assertThat(lastStatus("a").getError()).isEmpty();
        assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_NONE);
    }
}
