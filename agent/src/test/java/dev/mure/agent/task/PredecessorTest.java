package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.Assignments;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests tasks that start only after their predecessor has terminated. */
class PredecessorTest extends SupervisedTasks {

    @Test
    void theLastLinesDoNotHoldUpASuccessor() throws Exception {
        table.adopt("cluster");
        run("old");
        table.apply(changed(after("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        runtime.block("logs old");
        runtime.end("old", new ContainerState.Exited(1, ""));
        await().atMost(SOON).until(() -> runtime.calls().contains("start new"));
        assertThat(last("old").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.open("logs old");
        awaitState("old", TaskState.TASK_STATE_FAILED);
    }

    @Test
    void aSuccessorStartsWhenTheEndIsKnownAlthoughTheStopIsNotAnswered() throws Exception {
        table.adopt("cluster");
        run("old");
        runtime.block("stop old");
        table.apply(Assignments.newBuilder()
                .addChanged(after("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        await().atMost(SOON).until(() -> runtime.calls().contains("stop old"));
        runtime.end("old", new ContainerState.Exited(0, ""));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
        awaitState("old", TaskState.TASK_STATE_SHUTDOWN);
        runtime.open("stop old");
    }

    @Test
    void onlyAnEndThatSomebodyElsewhereMayWaitForIsUrgent() throws Exception {
        table.adopt("cluster");
        run("old");
        table.apply(changed(after("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        order("old", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_RUNNING);
        order("new", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(urgencies).containsEntry("old TASK_STATE_SHUTDOWN", ReportPriority.DEFERRED)
                .containsEntry("new TASK_STATE_STARTING", ReportPriority.DEFERRED)
                .containsEntry("new TASK_STATE_READY", ReportPriority.IMMEDIATE)
                .containsEntry("new TASK_STATE_RUNNING", ReportPriority.IMMEDIATE)
                .containsEntry("new TASK_STATE_SHUTDOWN", ReportPriority.IMMEDIATE);
    }

    @Test
    void aTaskStartsWhenItsPredecessorHasEndedWithoutAnotherOrder() throws Exception {
        table.adopt("cluster");
        run("old");
        runtime.block("stop old");

        table.apply(Assignments.newBuilder()
                .addChanged(after("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        awaitState("new", TaskState.TASK_STATE_READY);
        await().atMost(SOON).until(() -> runtime.calls().contains("stop old"));
        assertThat(runtime.calls()).doesNotContain("start new");
        runtime.open("stop old");

        awaitState("new", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).containsSubsequence("stop old", "start new");
        assertThat(last("old").getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aPredecessorThatFailsByItselfMakesRoomToo() throws Exception {
        table.adopt("cluster");
        run("old");
        table.apply(changed(after("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        runtime.end("old", new ContainerState.Exited(1, ""));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aPredecessorThatIsGoneIsNotWaitedFor() throws Exception {
        table.adopt("cluster");
        table.apply(changed(after("new", "forgotten")));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aPredecessorOfTheSameMessageThatNeverRanIsOver() throws Exception {
        table.adopt("cluster");
        table.apply(Assignments.newBuilder()
                .addChanged(after("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        awaitState("old", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }
}
