package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

class TaskLookupTest {

    @Test
    void slotResolvesToItsRunningTask() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settle();
        Task running = web.newest(2);
        assertThat(TaskLookup.bySlot(web.state(), "web.2")).contains(running);
        assertThat(TaskLookup.bySlot(web.state(), "web.2." + running.getId())).contains(running);
        assertThat(TaskLookup.bySlot(web.state(), "web.3")).isEmpty();
        assertThat(TaskLookup.bySlot(web.state(), "web")).isEmpty();
    }

    @Test
    void slotWithoutARunningTaskResolvesToItsNewestTask() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle().fail(1, TaskState.TASK_STATE_FAILED,
                FailureKind.FAILURE_KIND_APPLICATION);
        assertThat(web.tasks(1)).hasSize(2);
        assertThat(TaskLookup.bySlot(web.state(), "web.1")).contains(web.newest(1));
    }

    @Test
    void globalTaskIsResolvedByNode() {
        Scenario web = Scenario.nodes(2).createGlobal("v1").settle();
        assertThat(TaskLookup.bySlot(web.state(), "web.n2")).get().extracting(Task::getNodeId).isEqualTo("n2");
    }
}
