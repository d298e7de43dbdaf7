package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a task with networks, but without a health check or a domain, reports of its listening sockets. */
class TaskListenerTest extends SupervisionTestBase {
    private static final String LISTENING = " 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 4711 1\n";

    @TempDir
    Path procNet;

    @BeforeEach
    void listenOnLoopbackOnly() throws IOException {
        Files.writeString(procNet.resolve("tcp"), "0: 0B00007F:9C41" + LISTENING);
        runtime.setOpenConnections("a", new OpenConnections(procNet, _ -> true));
    }

    private void listen() throws IOException {
        Files.writeString(procNet.resolve("tcp"), "1: 00000000:0050" + LISTENING, StandardOpenOption.APPEND);
    }

    private void assign(TaskState observed, ContainerStatus reported) throws Exception {
        registry.adopt("cluster");
        registry.apply(changed(observedAs("a", observed).toBuilder().setContainer(reported)
                .addAddresses(NetworkAddress.getDefaultInstance()).build()));
    }

    private void awaitContainer(Predicate<ContainerStatus> condition) {
        await().atMost(TIMEOUT).until(() -> reports.containsKey("a") && condition.test(lastStatus("a").getContainer()));
    }

    @Test
    void aTaskRunsBeforeItListensAndThenReportsTheDelay() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, ContainerStatus.getDefaultInstance());
        awaitContainer(ContainerStatus::getNotListening);
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);

        listen();

        awaitContainer(container -> !container.getNotListening() && container.getListenDelayMillis() > 0);
    }

    @Test
    void aTaskThatExitsWithoutListeningSaysSo() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, ContainerStatus.getDefaultInstance());
        awaitContainer(ContainerStatus::getNotListening);

        runtime.terminate("a", new ContainerState.Exited(3, ""));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getContainer().getNotListening()).isTrue();
    }

    @Test
    void aRestartedAgentNoticesThatTheTaskHasBegunToListen() throws Exception {
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        listen();

        assign(TaskState.TASK_STATE_RUNNING, ContainerStatus.newBuilder().setNotListening(true).build());

        awaitContainer(container -> !container.getNotListening() && container.getListenDelayMillis() > 0);
    }
}
