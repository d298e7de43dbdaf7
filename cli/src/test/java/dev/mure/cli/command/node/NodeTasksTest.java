package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.TaskState;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeTasksTest extends TestWithManager {

    @BeforeEach
    void stubNodesAndTasks() {
        manager.respond("ListNodes", ListNodesResponse.newBuilder()
                .addNodes(NodeView.newBuilder().setNode(Node.newBuilder().setId("id1").setName("h1")))
                .addNodes(NodeView.newBuilder().setNode(Node.newBuilder().setId("id2").setName("h2")).setSelf(true))
                .build())
                .respond("ListTasks", ListTasksResponse.newBuilder()
                        .addTasks(SampleViews.task("8yq7klgoqff1a", 5, 2, TaskState.TASK_STATE_RUNNING,
                                TaskState.TASK_STATE_RUNNING, 35, ""))
                        .addTasks(SampleViews.task("vivcprdyquvva", 5, 1, TaskState.TASK_STATE_SHUTDOWN,
                                TaskState.TASK_STATE_FAILED, 40, "task: non-zero exit (1)"))
                        .build());
    }

    private ListTasksRequest lastRequest() throws IOException {
        return ListTasksRequest.parseFrom(manager.bodies("ListTasks").getLast());
    }

    @Test
    void matchesDockerOutput() throws IOException {
        assertThat(mure("node", "ps", "h1")).isEqualTo(new CliRun(ExitCode.OK, """
                ID             NAME          IMAGE         NODE      DESIRED STATE   CURRENT STATE            ERROR                       PORTS
                8yq7klgoqff1   redis.5       redis:3.0.7   h5        Running         Running 35 seconds ago                              \s
                vivcprdyquvv    \\_ redis.5   redis:3.0.6   h5        Shutdown        Failed 40 seconds ago    "task: non-zero exit (1)"  \s
                """, ""));
        assertThat(lastRequest().getNodesList()).containsExactly("id1");
    }

    @Test
    void defaultsToTheRespondingNode() throws IOException {
        mure("node", "ps", "-q");
        assertThat(lastRequest().getNodesList()).containsExactly("id2");
        mure("node", "ps", "-q", "self", "h1", "id2", "-f", "desired-state=running");
        assertThat(lastRequest().getNodesList()).containsExactly("id2", "id1");
        assertThat(lastRequest().getDesiredStatesList()).containsExactly(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void printsTasksOfKnownNodesAndReportsUnknownOnes() {
        assertThat(mure("node", "ps", "-q", "h9", "h1"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "8yq7klgoqff1\nvivcprdyquvv\n", "mure: no such node: h9\n"));
    }
}
