package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

class JobPlannerTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;
    private static final TaskState COMPLETE = TaskState.TASK_STATE_COMPLETE;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    private static Scenario job(int nodes, int total, int maxConcurrent) {
        return Scenario.nodes(nodes).createJob("v1", total, maxConcurrent, RestartPolicy.Condition.ON_FAILURE);
    }

    private static Scenario startTask(Scenario job, int slot) {
        return job.observe(slot, READY).observe(slot, RUNNING);
    }

    private static long countStarted(Scenario job) {
        return job.state().tasksOfService("web").stream()
                .filter(task -> task.getRevision() == job.service().getRevision())
                .count();
    }

    @Test
    void runsUpToMaxConcurrentUntilAllCompletionsAreDone() {
        Scenario job = job(2, 5, 2);
        assertThat(job.desiredTasks()).startsWith("1 v1 running/assigned, 2 v1 running/assigned");
        assertThat(countStarted(job)).isEqualTo(2);
        for (int slot = 1; slot <= 5; slot++) {
            startTask(job, slot).observe(slot, COMPLETE);
            assertThat(job.state().tasksOfService("web").stream().filter(TaskStates::isDesired))
                    .hasSize(Math.min(2, 5 - slot));
        }
        job.settleFor(60_000).leaderChange();
        assertThat(countStarted(job)).isEqualTo(5);
    }

    @Test
    void retriesAFailedRunInItsSlot() {
        Scenario job = startTask(job(2, 2, 1), 1).observe(1, FAILED);
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/failed, v1 ready/assigned");
        job.advance(5_000);
        startTask(job, 1).observe(1, COMPLETE);
        assertThat(job.slot(2)).isEqualTo("v1 running/assigned");
    }

    /** The run may have completed; the restart policy decides whether running it again is acceptable. */
    @Test
    void rerunsATaskOnADownNodeOnlyIfTheRestartPolicyAllows() {
        for (RestartPolicy.Condition condition : new RestartPolicy.Condition[]{RestartPolicy.Condition.NONE,
            RestartPolicy.Condition.ON_FAILURE}) {
            Scenario job = startTask(Scenario.nodes(2).createJob("v1", 1, 1, condition), 1);
            job.nodeDown(job.newest(1).getNodeId()).settleFor(60_000);
            assertThat(job.state().tasksOfSlot("web", 1)).hasSize(condition == RestartPolicy.Condition.NONE ? 1 : 2);
        }
    }

    @Test
    void doesNotRerunATaskThatCompletedWhileItsNodeWasDown() {
        Scenario job = startTask(job(2, 1, 1), 1);
        Task first = job.newest(1);
        job.nodeDown(first.getNodeId());
        assertThat(job.slot(1)).isEqualTo("v1 running/running, v1 ready/assigned");
        job.nodeUp(first.getNodeId()).observe(first, COMPLETE).settleFor(60_000);
        assertThat(job.slot(1)).startsWith("v1 shutdown/complete").doesNotContain("running");
    }

    @Test
    void stopsTheRerunWhenTheOriginalRunCompletes() {
        Scenario job = startTask(job(2, 1, 1), 1);
        Task first = job.newest(1);
        job.nodeDown(first.getNodeId());
        startTask(job, 1);
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/running, v1 running/running");
        job.nodeUp(first.getNodeId()).observe(first, COMPLETE).settle();
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/complete, v1 shutdown/shutdown");
    }

    @Test
    void aNewRevisionStopsEarlierRunsAndRestartsTheJob() {
        Scenario job = startTask(job(2, 3, 1), 1).observe(1, COMPLETE);
        startTask(job, 2).update("v2");
        assertThat(job.slot(2)).startsWith("v1 shutdown/running");
        assertThat(countStarted(job)).isEqualTo(1);
        job.settleFor(1_000);
        for (int slot = 1; slot <= 3; slot++) {
            job.settle();
            job.observe(slot, COMPLETE);
        }
        assertThat(countStarted(job)).isEqualTo(3);
        assertThat(job.update()).isEqualTo("none");
    }

    @Test
    void reducingCompletionsKeepsCompletedSlots() {
        Scenario job = startTask(job(2, 3, 3), 3).observe(3, COMPLETE).scale(1);
        assertThat(job.slot(3)).isEqualTo("v1 shutdown/complete");
        assertThat(job.desiredTasks()).doesNotContain("v1 running");
    }

    @Test
    void aGlobalJobRunsOncePerNodeEvenAfterADrain() {
        Scenario job = Scenario.nodes(2).createGlobalJob("v1");
        startTask(job, 1).observe(1, COMPLETE);
        startTask(job, 2).observe(2, COMPLETE);
        job.availability("n1", Node.Availability.DRAIN).settle().availability("n1", Node.Availability.ACTIVE)
                .settleFor(10_000);
        assertThat(countStarted(job)).isEqualTo(2);
        job.update("v2").settle();
        assertThat(job.countRunning("v2")).isEqualTo(2);
    }
}
