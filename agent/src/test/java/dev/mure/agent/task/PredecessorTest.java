package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests tasks that start only after their predecessor has terminated. */
class PredecessorTest extends SupervisionTestBase {

    @Test
    void readingTheLastLogLinesDoesNotDelayASuccessor() throws Exception {
        registry.adopt("cluster");
        run("old");
        registry.apply(changed(successor("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        runtime.block("logs old");
        runtime.terminate("old", new ContainerState.Exited(1, ""));
        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("start new"));
        assertThat(lastStatus("old").getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
        runtime.unblock("logs old");
        awaitState("old", TaskState.TASK_STATE_FAILED);
    }

    @Test
    void aCancelledSuccessorNeverStartsAndTheNextOneStillWaits() throws Exception {
        registry.adopt("cluster");
        run("old");
        runtime.block("stop old");
        assign("old", TaskState.TASK_STATE_SHUTDOWN);
        Assignment.Builder abandoned = successor("abandoned", "old").toBuilder();
        registry.apply(changed(abandoned.build()));
        awaitState("abandoned", TaskState.TASK_STATE_READY);

        abandoned.getDesiredBuilder().setState(TaskState.TASK_STATE_SHUTDOWN);
        registry.apply(changed(abandoned.build()));
        awaitState("abandoned", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(priorities).containsEntry("abandoned TASK_STATE_SHUTDOWN", ReportPriority.IMMEDIATE);
        registry.apply(changed(successor("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        assertThat(runtime.calls()).doesNotContain("start new");

        runtime.unblock("stop old");
        awaitState("new", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).doesNotContain("start abandoned");
    }

    @Test
    void aSuccessorStartsOnTheExitEvenIfTheStopCallHangs() throws Exception {
        registry.adopt("cluster");
        run("old");
        runtime.block("stop old");
        registry.apply(Assignments.newBuilder()
                .addChanged(successor("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("stop old"));
        runtime.terminate("old", new ContainerState.Exited(0, ""));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
        awaitState("old", TaskState.TASK_STATE_SHUTDOWN);
        runtime.unblock("stop old");
    }

    @Test
    void aShutdownIsReportedImmediatelyOnlyWithoutALocalSuccessor() throws Exception {
        registry.adopt("cluster");
        run("old");
        registry.apply(changed(successor("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        assign("old", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_RUNNING);
        assign("new", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(priorities).containsEntry("old TASK_STATE_SHUTDOWN", ReportPriority.DEFERRED)
                .containsEntry("new TASK_STATE_STARTING", ReportPriority.DEFERRED)
                .containsEntry("new TASK_STATE_READY", ReportPriority.IMMEDIATE)
                .containsEntry("new TASK_STATE_RUNNING", ReportPriority.IMMEDIATE)
                .containsEntry("new TASK_STATE_SHUTDOWN", ReportPriority.IMMEDIATE);
    }

    @Test
    void aSuccessorStartsAfterItsPredecessorWithoutANewAssignment() throws Exception {
        registry.adopt("cluster");
        run("old");
        runtime.block("stop old");

        registry.apply(Assignments.newBuilder()
                .addChanged(successor("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        awaitState("new", TaskState.TASK_STATE_READY);
        await().atMost(TIMEOUT).until(() -> runtime.calls().contains("stop old"));
        assertThat(runtime.calls()).doesNotContain("start new");
        runtime.unblock("stop old");

        awaitState("new", TaskState.TASK_STATE_RUNNING);
        assertThat(runtime.calls()).containsSubsequence("stop old", "start new");
        assertThat(lastStatus("old").getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aFailedPredecessorAlsoUnblocksItsSuccessor() throws Exception {
        registry.adopt("cluster");
        run("old");
        registry.apply(changed(successor("new", "old")));
        awaitState("new", TaskState.TASK_STATE_READY);
        runtime.terminate("old", new ContainerState.Exited(1, ""));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void doesNotWaitForAnUnknownPredecessor() throws Exception {
        registry.adopt("cluster");
        registry.apply(changed(successor("new", "forgotten")));
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void doesNotWaitForAPredecessorThatNeverRan() throws Exception {
        registry.adopt("cluster");
        registry.apply(Assignments.newBuilder()
                .addChanged(successor("new", "old"))
                .addChanged(assignment("old", TaskState.TASK_STATE_SHUTDOWN))
                .build());
        awaitState("old", TaskState.TASK_STATE_SHUTDOWN);
        awaitState("new", TaskState.TASK_STATE_RUNNING);
    }
}
