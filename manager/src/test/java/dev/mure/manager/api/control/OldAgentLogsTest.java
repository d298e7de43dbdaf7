package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.LogRange;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a request for logs names an agent that is too old, and does not wait for it. */
class OldAgentLogsTest extends SampleServicesFixture {

    private final AtomicInteger queries = new AtomicInteger();
    private final List<ReadLogsResponse> responses = new ArrayList<>();

    @BeforeEach
    void addOldAgent() {
        addNode("n1", "old");
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("s1").setManagerId("m1")
                        .setDescription(NodeDescription.getDefaultInstance()))
                .build());
        manager.agents = (_, _, _) -> {
            queries.incrementAndGet();
            throw Status.FAILED_PRECONDITION.withDescription("the agent is too old").asException();
        };
    }

    private List<String> problems(LogRange.Builder range) {
        control.readLogs(ReadLogsRequest.newBuilder().setTarget("web").setRange(range).build())
                .forEachRemaining(responses::add);
        return responses.stream().map(ReadLogsResponse::getTrouble).filter(problem -> !problem.isEmpty()).toList();
    }

    @Test
    void theLogOfATask() {
        Task.Builder task = Task.newBuilder().setId("t1").setServiceId("abc1").setSlot(1).setNodeId("n1");
        task.getStatusBuilder().setState(TaskState.TASK_STATE_RUNNING).getContainerBuilder();
        manager.state.apply(Mutation.newBuilder().setCreateTask(task).build());

        assertThat(problems(LogRange.newBuilder())).singleElement().asString().endsWith("@old: the agent is too old");
        assertThat(queries).hasValue(1);
        assertThat(responses).anyMatch(ReadLogsResponse::getFailed);
    }

    @Test
    void aServiceWithoutTasksIsReadWithoutFailure() {
        assertThat(problems(LogRange.newBuilder())).isEmpty();
        assertThat(responses).noneMatch(ReadLogsResponse::getFailed);
    }

    @Test
    void aSearchOfSavedLogs() {
        assertThat(problems(LogRange.newBuilder().setGrep("error")))
                .containsExactly("the agent of node old is too old: the output of its tasks is missing");
        assertThat(queries).hasValue(1);
    }
}
