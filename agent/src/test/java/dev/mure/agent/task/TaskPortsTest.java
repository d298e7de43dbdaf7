package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.task.probe.ScriptedServer;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests how the ports of a task's domains, on real sockets, affect its status. */
class TaskPortsTest extends SupervisionTestBase {

    @AutoClose
    private final ScriptedServer server = new ScriptedServer(ScriptedServer.OK);
    /** Reserves a port on which nothing listens. */
    @AutoClose
    private final Socket reserved = new Socket();

    TaskPortsTest() throws IOException {
        reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        runtime.setEndpoint("a", 80, server.address());
        runtime.setEndpoint("a", 81, (InetSocketAddress) reserved.getLocalSocketAddress());
    }

    private void assign(TaskState observed, List<Integer> probed, List<Integer> awaited) throws Exception {
        registry.adopt("cluster");
        registry.apply(changed(withPorts(observed, probed, awaited).build()));
    }

    private static Assignment.Builder withPorts(TaskState observed, List<Integer> probed, List<Integer> awaited) {
        return observedAs("a", observed).toBuilder().addAllDomainPorts(probed).addAllAwaitedPorts(awaited);
    }

    private void awaitPorts(List<Integer> open, List<Integer> closed) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(reports).containsKey("a");
            assertThat(lastStatus("a").getContainer()).returns(open, ContainerStatus::getOpenPortsList)
                    .returns(closed, ContainerStatus::getClosedPortsList);
        });
    }

    @Test
    void aTaskIsStartingUntilItsAwaitedPortAcceptsConnections() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, List.of(80, 82), List.of(80, 82));

        awaitPorts(List.of(80), List.of(82));
        assertThat(states("a")).doesNotContain(TaskState.TASK_STATE_RUNNING);
        assertThat(lastStatus("a").getMessage()).isEqualTo("nothing listens on port 82");

        runtime.setEndpoint("a", 82, server.address());
        awaitState("a", TaskState.TASK_STATE_RUNNING);
        awaitPorts(List.of(80, 82), List.of());
    }

    @Test
    void aPortThatIsNotAwaitedIsOnlyReported() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, List.of(80, 81), List.of(80));

        awaitPorts(List.of(80), List.of(81));
        assertThat(lastStatus("a").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);

        registry.apply(changed(withPorts(TaskState.TASK_STATE_RUNNING, List.of(80), List.of()).build()));
        awaitPorts(List.of(80), List.of());
    }

    @Test
    void aCorrectedTargetEndsTheWait() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, List.of(81), List.of(81));
        awaitState("a", TaskState.TASK_STATE_STARTING);

        registry.apply(changed(withPorts(TaskState.TASK_STATE_STARTING, List.of(80), List.of(80)).build()));

        awaitState("a", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void anExitDuringTheWaitIsReportedWithItsCode() throws Exception {
        assign(TaskState.TASK_STATE_ASSIGNED, List.of(81), List.of(81));
        awaitPorts(List.of(), List.of(81));

        runtime.terminate("a", new ContainerState.Exited(3, ""));

        awaitState("a", TaskState.TASK_STATE_FAILED);
        assertThat(lastStatus("a").getError()).isEqualTo("task: non-zero exit (3)");
        assertThat(lastStatus("a").getContainer().getClosedPortsList()).isEmpty();
    }

    @Test
    void aRestartedAgentKeepsWhatWasReported() throws Exception {
        runtime.addContainer(SCOPE, "a", new ContainerState.Running(42));
        registry.adopt("cluster");

        registry.apply(changed(withPorts(TaskState.TASK_STATE_RUNNING, List.of(81, 82), List.of())
                .setContainer(ContainerStatus.newBuilder().addOpenPorts(81).addClosedPorts(82)).build()));

        awaitPorts(List.of(81), List.of(82));
        assertThat(states("a")).containsExactly(TaskState.TASK_STATE_RUNNING);
    }
}
