package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.AgentMessage;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.EngineVolumeNames;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests how the dispatcher handles the status reports of agents. */
class StatusReportingTest extends DispatcherFixture {

    @Test
    void acknowledgesAReportOnlyAfterTheCommit() throws Exception {
        createService("web");
        createTask("t1", "n1");
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            reportGate = new CountDownLatch(1);
            agent.report(1, "t1", TaskState.TASK_STATE_PREPARING);
            agent.heartbeat();
            assertThat(agent.hasNoMessages()).isTrue();
            assertThat(observedState("t1")).isEqualTo(TaskState.TASK_STATE_ASSIGNED);
            reportGate.countDown();
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(1);
            assertThat(observedState("t1")).isEqualTo(TaskState.TASK_STATE_PREPARING);
            agent.report(2, "t1", TaskState.TASK_STATE_RUNNING);
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(2);
            assertThat(observedState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        }
    }

    @Test
    void acknowledgesAReportThatAGuardSkips() throws Exception {
        createService("web");
        createTask("t1", "n1");
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            agent.report(1, "t1", TaskState.TASK_STATE_RUNNING);
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(1);
            agent.report(2, "t1", TaskState.TASK_STATE_PREPARING);
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(2);
            agent.report(3, "nobodys", TaskState.TASK_STATE_RUNNING);
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(3);
            assertThat(observedState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        }
    }

    @Test
    void batchesReportsFromSeveralSessions() throws Exception {
        createService("web");
        createTask("t1", "n1");
        createTask("t2", "n2");
        createTask("t3", "n3");
        try (FakeAgent a = new FakeAgent(channel).hello("n1");
                FakeAgent b = new FakeAgent(channel).hello("n2");
                FakeAgent c = new FakeAgent(channel).hello("n3")) {
            a.awaitWelcome();
            b.awaitWelcome();
            c.awaitWelcome();
            reportRequests.clear();
            reportGate = new CountDownLatch(1);
            a.report(1, "t1", TaskState.TASK_STATE_PREPARING);
            await().until(() -> reportRequests.size() == 1 && dispatcher.pendingReportCount() == 0);
            b.report(1, "t2", TaskState.TASK_STATE_PREPARING);
            b.report(2, "t2", TaskState.TASK_STATE_RUNNING);
            c.report(1, "t3", TaskState.TASK_STATE_RUNNING);
            await().until(() -> dispatcher.pendingReportCount() == 2 && dispatcher.maxPendingSequence() == 2);
            reportGate.countDown();
            assertThat(a.next().getStatusAck().getSequence()).isEqualTo(1);
            assertThat(b.next().getStatusAck().getSequence()).isEqualTo(2);
            assertThat(c.next().getStatusAck().getSequence()).isEqualTo(1);
            assertThat(reportRequests).hasSize(2);
            assertThat(reportRequests.get(1).getObservedList()).hasSize(2);
            assertThat(reportRequests.get(1).getObserved(0).getObservationsCount()).isEqualTo(1);
        }
    }

    @Test
    void retriesAFailedReportWithBackoff() throws Exception {
        createService("web");
        createTask("t1", "n1");
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            reportRequests.clear();
            failuresToInject.set(2);
            agent.report(1, "t1", TaskState.TASK_STATE_RUNNING);
            await().until(() -> reportRequests.size() == 1 && dispatcher.pendingReportCount() == 1);
            dispatcher.tick();
            assertThat(reportRequests).hasSize(1);
            advance(Duration.ofMillis(100));
            await().until(() -> reportRequests.size() == 2 && dispatcher.pendingReportCount() == 1);
            advance(Duration.ofMillis(200));
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(1);
        }
    }

    private TaskState observedState(String taskId) {
        return state.current().task(taskId).orElseThrow().getStatus().getState();
    }

    @Test
    void storesAttachedContainersAndVolumes() throws Exception {
        AttachedContainers containers =
                AttachedContainers.newBuilder().addContainers(AttachedContainer.newBuilder().setName("db")).build();
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            agent.send(
                    AgentMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setContainers(containers)).build());

            await().until(() -> state.current().node("n1").orElseThrow().getContainers().equals(containers));

            agent.send(AgentMessage.newBuilder()
                    .setHeartbeat(Heartbeat.newBuilder().setVolumes(EngineVolumeNames.newBuilder().addNames("pg")))
                    .build());

            await().until(() -> state.current().node("n1").orElseThrow().getContainers()
                    .equals(containers.toBuilder().addVolumes("pg").build()));
        }
    }
}
