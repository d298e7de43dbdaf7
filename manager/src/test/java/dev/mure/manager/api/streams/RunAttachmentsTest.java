package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.StartRun;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class RunAttachmentsTest {

    private final FakeState state = new FakeState();
    private final RunAttachments runs = new RunAttachments(state, new AgentStreams("m1", state, (_, _, _) -> {
        throw new AssertionError("no agent is queried");
    }, () -> "stream"));

    /** Starts waiting for a task at the start gate, whose timeout is longer than the test's. */
    private FutureTask<Task> startWaiting() {
        ClusterState _ = state.apply(
                Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1").setName("n1")).build(),
                Mutation.newBuilder()
                        .setSetNodeState(SetNodeState.newBuilder().setNodeId("n1").setState(NodeState.NODE_STATE_READY))
                        .build(),
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("job").setNumber(1)).build(),
                Mutation.newBuilder().setPutService(job()).build(),
                Mutation.newBuilder()
                        .setCreateTask(Task.newBuilder().setId("task").setServiceId("job").setRevision(1).setSlot(1)
                                .setNodeId("n1")
                                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_READY)))
                        .build());
        FutureTask<Task> waiting =
                new FutureTask<>(() -> runs.awaitStartable(StartRun.newBuilder().setId("job").build()));
        Thread thread = Thread.ofVirtual().start(waiting);
        await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        return waiting;
    }

    private static Service.Builder job() {
        Service.Builder job = Service.newBuilder().setId("job").setName("job").setRevision(1);
        job.getOneOffBuilder();
        return job;
    }

    @Test
    void wakesUpWhenTheTaskMayStart() throws Exception {
        FutureTask<Task> waiting = startWaiting();

        ClusterState _ = state.apply(Mutation.newBuilder().setSetDesiredState(
                SetDesiredState.newBuilder().setTaskId("task").setState(TaskState.TASK_STATE_RUNNING)).build());

        assertThat(waiting.get().getId()).isEqualTo("task");
        assertThat(state.hasSubscriber("run")).isFalse();
    }

    @Test
    void wakesUpWhenTheJobIsRemoved() {
        FutureTask<Task> waiting = startWaiting();

        ClusterState _ = state.apply(Mutation.newBuilder().setPutService(job().setRemoved(true)).build());

        assertThatThrownBy(waiting::get).hasMessageEndingWith("the command cannot start: its job was removed");
    }
}
