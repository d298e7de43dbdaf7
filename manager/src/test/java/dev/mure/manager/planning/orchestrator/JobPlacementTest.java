package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.RestartPolicy.Condition;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that drains, label changes and placement changes neither stop nor rerun a job. */
class JobPlacementTest {

    private static final TaskState COMPLETE = TaskState.TASK_STATE_COMPLETE;
    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;
    private static final String ZONE_A = "node.labels.zone==a";

    private static Scenario setConstraints(Scenario job, String... constraints) {
        return job.update(spec -> spec.setPlacement(Placement.newBuilder().addAllConstraints(List.of(constraints))));
    }

    /** Builds a scenario in which slot 1 runs on n1, in zone a. Node n2 is in that zone only for a replicated job. */
    private static Scenario running(boolean global) {
        Scenario job = Scenario.nodes(2).zone("n1", "a").zone("n2", global ? "b" : "a")
                .availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE);
        setConstraints(global ? job.createGlobalJob("v1") : job.createJob("v1", 1, 1, Condition.NONE), ZONE_A);
        job.zone("n1", "a").availability("n1", Node.Availability.ACTIVE).settle()
                .availability("n2", Node.Availability.ACTIVE);
        assertThat(job.placement()).isEqualTo("1@n1");
        return job;
    }

    private static void assertFinishesOnce(Scenario job) {
        assertThat(job.settleFor(60_000).leaderChange().slot(1)).isEqualTo("v1 running/running");
        job.observe(1, COMPLETE).settleFor(60_000).zone("n1", "a").availability("n1", Node.Availability.ACTIVE)
                .settleFor(60_000);
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/complete");
        assertThat(job.placement()).doesNotContain("n1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void finishesOnADrainedNodeAndTheDrainReportsTheWait(boolean global) {
        Scenario job = running(global).availability("n1", Node.Availability.DRAIN);
        assertThat(new Explanations(job.state(), job.now(), ManagerObservations.HEALTHY)
                .of(job.state().node("n1").orElseThrow()))
                .anySatisfy(drain -> assertThat(drain.getDetailsList()).singleElement().asString()
                        .endsWith(": is a running job: the drain waits for it to finish"));
        assertFinishesOnce(job);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void finishesOnANodeThatLostItsLabel(boolean global) {
        assertFinishesOnce(running(global).zone("n1", "c"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void finishesWhenItsConstraintsChange(boolean global) {
        assertFinishesOnce(setConstraints(running(global), "node.labels.zone==c"));
    }

    @Test
    void doesNotEvictATaskThatMayAlreadyHaveStarted() {
        Scenario job = Scenario.nodes(2).createJob("v1", 1, 1, Condition.NONE);
        assertThat(job.availability("n1", Node.Availability.DRAIN).slot(1)).isEqualTo("v1 running/assigned");
    }

    @Test
    void aFailureOnADrainedNodeIsRetriedElsewhere() {
        Scenario job = Scenario.nodes(2).createJob("v1", 1, 1, Condition.ON_FAILURE).settle()
                .availability("n1", Node.Availability.DRAIN).observe(1, FAILED).settleFor(10_000);
        assertThat(job.placement()).isEqualTo("1@n2");
    }

    @Test
    void aGlobalJobThatFailsOnADrainedNodeDoesNotWaitForThatNode() {
        Scenario job = running(true).availability("n1", Node.Availability.DRAIN).observe(1, FAILED);
        assertThat(job.placement()).isEmpty();
    }

    @Test
    void placementChangesDoNotRerunAFinishedJob() {
        Scenario job = running(false).observe(1, COMPLETE);
        for (int i = 0; i < 15; i++) {
            setConstraints(job, "node.labels.zone!=" + i).settle();
        }
        job.update(spec -> spec.setPlacement(Placement.newBuilder().setMaxReplicas(1))).settle();
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/complete");
        assertThat(JobRuns.isFinished(job.state(), job.service())).isTrue();

        assertThat(job.update("v2").settle().slot(1)).isEqualTo("v1 shutdown/complete, v2 running/running");
        assertThat(job.observe(1, COMPLETE).update("v1").settle().countRunning("v1")).isEqualTo(1);
    }

    @Test
    void aFailedJobWithConditionNoneStaysFailed() {
        assertThat(setConstraints(running(false).observe(1, FAILED)).settleFor(60_000).slot(1))
                .isEqualTo("v1 shutdown/failed");
    }

    @Test
    void pendingRunsFollowTheNewPlacement() {
        Scenario job = Scenario.nodes(2).zone("n1", "a").createJob("v1", 2, 1, Condition.NONE).settle();
        setConstraints(job, "node.labels.zone==c").observe(1, COMPLETE);
        assertThat(job.desiredTasks()).endsWith("2 v1 running/pending");
        assertThat(setConstraints(job, "node.labels.zone!=a").settle().placement()).isEqualTo("2@n2");
        assertThat(job.slot(1)).isEqualTo("v1 shutdown/complete");
    }

    @Test
    void aGlobalJobRunsOnlyOnTheNodesThatANewPlacementAdds() {
        assertThat(setConstraints(running(true).observe(1, COMPLETE)).settle().placement()).isEqualTo("2@n2");
    }
}
