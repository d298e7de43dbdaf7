package dev.mure.manager.planning.explain.services;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Placement;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests the messages that users see for slots that do not run. */
class TaskProblemTest {

    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static String problemOfNewestTask(Scenario web) {
        Task newest = web.state().tasksOfSlot("web", 1).getLast();
        return new TaskProblem(web.state()).describe(newest);
    }

    private static ServiceView view(Scenario web) {
        return new ServiceViews(web.state()).service(web.state().service("web").orElseThrow());
    }

    @Test
    void reportsTheFailureReasonFromTheFirstRestart() {
        Scenario web = Scenario.nodes(1).create("web", 1).fail(1, TaskState.TASK_STATE_REJECTED,
                FailureKind.FAILURE_KIND_IMAGE);
        assertThat(problemOfNewestTask(web)).isEqualTo("FAILURE_KIND_IMAGE");
        assertThat(view(web).getTrouble()).isEqualTo("web.1: FAILURE_KIND_IMAGE");
        web.settleFor(6_000);
        assertThat(view(web).getTrouble()).isEmpty();
    }

    @Test
    void reportsExhaustedRestartAttempts() {
        Scenario web = Scenario.nodes(1)
                .create("web", 1, restart -> restart.setMaxAttempts(1).setWindow(Durations.fromSeconds(30)))
                .fail(1, FAILED, FailureKind.FAILURE_KIND_APPLICATION);
        web.advance(5_000).fail(1, FAILED, FailureKind.FAILURE_KIND_APPLICATION);
        assertThat(view(web).getTrouble()).isEqualTo("web.1: FAILURE_KIND_APPLICATION; not started again:"
                + " restart-max-attempts 1 is exhausted within 30s");
    }

    /** The first slot occupies the lane; the newest revision's restart policy applies to all revisions. */
    @Test
    void reportsThatAnEarlierRestartPolicyGaveUp() {
        Scenario web = Scenario.nodes(1)
                .create("crash", 2, restart -> restart.setMaxAttempts(1).setDelay(Durations.fromSeconds(1)))
                .settleFor(20_000);
        web.update(spec -> spec.setRestart(spec.getRestart().toBuilder().setMaxAttempts(0)));
        assertThat(new TaskProblem(web.state()).describe(web.state().tasksOfSlot("web", 2).getLast()))
                .endsWith("; not started again: it had a different restart policy when it exited");
    }

    @Test
    void reportsATaskLostWithItsNodeAndNotRestarted() {
        Scenario job = Scenario.nodes(2)
                .create("web", 1, restart -> restart.setCondition(RestartPolicy.Condition.NONE))
                .settle();
        job.nodeDown(job.newest(1).getNodeId());
        assertThat(view(job).getTrouble())
                .isEqualTo("web.1: its node went down; not started again: the restart condition is none");
    }

    @Test
    void aCompletedTaskIsNotAProblem() {
        Scenario job = Scenario.nodes(1)
                .create("web", 1, restart -> restart.setCondition(RestartPolicy.Condition.NONE))
                .observe(1, TaskState.TASK_STATE_COMPLETE);
        assertThat(problemOfNewestTask(job)).isEmpty();
    }

    @Test
    void aGlobalServiceWithoutTasksNamesTheConstraintThatNoNodeMeets() {
        Scenario web = Scenario.nodes(2).createGlobal("web").zone("n1", "a");
        web.update(spec -> spec.setPlacement(Placement.newBuilder()
                .addConstraints("node.labels.zone==a")
                .addConstraints("node.labels.disk==sdd")));
        assertThat(view(web).getDesiredTasks()).isZero();
        assertThat(view(web).getTrouble()).isEqualTo("no node meets the constraint node.labels.disk==sdd");
    }

    /** The agents of this cluster do not proxy connections. */
    @Test
    void reportsATaskThatPublishedPortsCannotReach() {
        Scenario web = Scenario.nodes(2).create("web", 1).settle().publish(8080).scale(2);
        assertThat(new TaskProblem(web.state()).describe(web.state().tasksOfSlot("web", 1).getLast()))
                .isEqualTo("gets no connections from published ports: its node has no address for other nodes");
        assertThat(web.state().tasksOfSlot("web", 2).getLast().getStatus().getError())
                .isEqualTo("no suitable node (2 nodes have no address for other nodes)");
    }
}
