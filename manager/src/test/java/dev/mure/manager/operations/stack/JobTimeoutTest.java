package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DiscreteResource;
import dev.mure.v1.Explanation;
import dev.mure.v1.GenericResource;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Schedule;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests runs that take too long, from the decisions through the planners. Tasks run until a test completes them. */
class JobTimeoutTest {

    private static final String TIMED_OUT = "timed out after 10m0s";

    private final StackScenario stack = new StackScenario();
    private final Scenario cluster = stack.cluster.setWallTime(Instant.parse("2027-01-01T02:59:00Z"));

    private static ServiceSpec.Builder limited(ServiceSpec.Builder spec) {
        return spec.setJobTimeout(Durations.fromMinutes(10));
    }

    private static ServiceSpec.Builder hourly(ServiceSpec.Builder spec) {
        return spec.setSchedule(Schedule.newBuilder().setCron("0 * * * *"));
    }

    private static ServiceSpec.Builder global(ServiceSpec.Builder spec) {
        return spec.setGlobalJob(GlobalJobMode.getDefaultInstance());
    }

    private static ServiceSpec.Builder oneAtATime(ServiceSpec.Builder spec) {
        return spec.setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(3).setMaxConcurrent(1));
    }

    private void create(String image, UnaryOperator<ServiceSpec.Builder> change) throws RejectedException {
        stack.createStandalone("sync", image, spec -> change.apply(StackScenario.job().apply(spec)));
        cluster.settle();
    }

    private void pass(int minutes) {
        cluster.settle();
        for (int i = 0; i < minutes; i++) {
            cluster.advance(60_000).settle();
        }
    }

    private Service job() {
        return stack.storedService("sync");
    }

    private ServiceView view() {
        return new ServiceViews(stack.state()).service(job());
    }

    private List<Task> tasks() {
        return List.copyOf(stack.state().tasksOfService(job().getId()));
    }

    private List<TaskState> states() {
        return tasks().stream().map(task -> task.getStatus().getState()).toList();
    }

    private List<String> results() {
        return job().getScheduleStatus().getRunsList().stream()
                .map(run -> (run.getState() + " " + run.getError()).strip()).toList();
    }

    private List<Explanation> explanations() {
        return new Explanations(stack.state(), cluster.now(), ManagerObservations.HEALTHY).of(job());
    }

    @Test
    void stopsARunAtItsDeadlineUnderAnotherLeaderAndDoesNotRetryIt() throws RejectedException {
        create("sync:1", JobTimeoutTest::limited);
        long specVersion = job().getSpecVersion();
        pass(5);
        cluster.leaderChange().setWallTime(Instant.parse("2030-01-01T00:00:00Z")).advance(299_999).settle();
        assertThat(states()).containsExactly(TaskState.TASK_STATE_RUNNING);

        cluster.advance(1);
        assertThat(view().getTimeoutError()).as("while the task is stopping").isEmpty();
        pass(30);

        assertThat(states()).containsExactly(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(view().getTimeoutError()).isEqualTo(TIMED_OUT);
        assertThat(new TaskProblem(stack.state()).describe(tasks().getFirst())).isEqualTo("stopped: the run timed out");
        assertThat(explanations()).singleElement().returns("run-timed-out", Explanation::getCause)
                .returns("the run " + TIMED_OUT, Explanation::getSummary)
                .returns("mure service update --force shop_sync", Explanation::getCommand);
        assertThat(job().getSpecVersion()).isEqualTo(specVersion);
    }

    @Test
    void onlyAnotherRunRestartsTheJobAndGetsTheWholeTimeout() throws RejectedException {
        create("sync:1", JobTimeoutTest::limited);
        pass(10);
        stack.updateManually("sync", spec -> spec.setJobTimeout(Durations.fromMinutes(20)));
        pass(1);
        assertThat(view().getTimeoutError()).isEqualTo(TIMED_OUT);

        stack.updateManually("sync", spec -> spec.setTask(spec.getTask().toBuilder().setForceUpdate(1)));
        pass(19);
        stack.completeJob("sync");
        pass(5);

        assertThat(view().getCompletedTasks()).isEqualTo(1);
        assertThat(explanations()).isEmpty();
        assertThat(job().hasRunTimer()).isFalse();
    }

    @Test
    void allCompletionsShareTheTimeout() throws RejectedException {
        create("sync:1", spec -> limited(oneAtATime(spec)));
        pass(6);
        stack.completeJob("sync");

        pass(4);

        assertThat(states()).containsExactly(TaskState.TASK_STATE_COMPLETE, TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void endsEndlessRetries() throws RejectedException {
        create("crash:1", JobTimeoutTest::limited);

        pass(10);

        assertThat(tasks()).noneMatch(TaskStates::isDesired);
        assertThat(view().getTimeoutError()).startsWith(TIMED_OUT);
    }

    @Test
    void endsTheWaitForANode() throws RejectedException {
        cluster.availability("n1", Node.Availability.DRAIN).availability("n2", Node.Availability.DRAIN);
        create("sync:1", JobTimeoutTest::limited);

        pass(10);
        cluster.availability("n1", Node.Availability.ACTIVE).settle();

        assertThat(view().getTimeoutError()).startsWith(TIMED_OUT + "; last error: no suitable node");
        assertThat(view().getRunningTasks()).isZero();
    }

    @Test
    void aGlobalJobWhoseTasksFitOnNoNodeStaysTimedOut() throws RejectedException {
        create("sync:1", spec -> {
            spec.getTaskBuilder().getResourcesBuilder().getReservationsBuilder().setMemoryBytes(1L << 50);
            return limited(global(spec));
        });

        pass(11);

        assertThat(view().getTimeoutError()).startsWith(TIMED_OUT + "; last error: no suitable node");
        assertThat(tasks()).isEmpty();
    }

    @Test
    void aTimeoutThatRemovesAPendingSlotDoesNotMakeTheRevisionStable() throws RejectedException {
        GenericResource gpu = GenericResource.newBuilder()
                .setDiscreteResourceSpec(DiscreteResource.newBuilder().setKind("gpu").setValue(1)).build();
        cluster.declareResources("n1", gpu);
        create("sync:1", spec -> {
            spec.getTaskBuilder().getResourcesBuilder().getReservationsBuilder().addGenericResources(gpu);
            return limited(global(spec));
        });
        stack.completeJob("sync");
        assertThat(states()).containsExactlyInAnyOrder(TaskState.TASK_STATE_COMPLETE, TaskState.TASK_STATE_PENDING);

        pass(11);

        assertThat(states()).containsExactly(TaskState.TASK_STATE_COMPLETE);
        assertThat(stack.state().currentRevision(job()).orElseThrow().getStable()).isFalse();
    }

    @Test
    void aCompletionThatIsReportedLateStillCounts() throws RejectedException {
        create("sync:1", spec -> limited(hourly(spec)));
        pass(1);

        cluster.advance(600_000);
        assertThat(tasks()).noneMatch(TaskStates::isDesired);
        stack.completeJob("sync");

        assertThat(results()).containsExactly("SUCCEEDED");
        assertThat(explanations()).isEmpty();
    }

    @Test
    void aLateCompletionCountsAlthoughTheRunSkippedANodeThatIsDown() throws RejectedException {
        create("sync:1", spec -> limited(hourly(global(spec))));
        pass(1);
        stack.completeJob("sync");
        cluster.nodeDown("n1");
        pass(60);

        cluster.advance(600_000);
        assertThat(tasks()).noneMatch(TaskStates::isDesired);
        stack.completeJob("sync");

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
        assertThat(job().hasRunTimer()).isFalse();
    }

    @Test
    void aSkippedNodeDoesNotFailARunWhoseCompletionArrivesWithItsDeadline() throws RejectedException {
        create("sync:1", spec -> limited(hourly(global(spec))));
        pass(1);
        stack.completeJob("sync");
        cluster.nodeDown("n1");
        pass(60);

        cluster.advanceWithoutLeader(600_000);
        stack.completeJob("sync");

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
    }

    @Test
    void blamesANodeThatIsDownOnlyIfTheRunHadNoOther() throws RejectedException {
        create("sync:1", spec -> limited(hourly(global(spec))));
        pass(1);
        stack.completeJob("sync");
        cluster.nodeDown("n1");
        pass(70);
        assertThat(results()).containsExactly("SUCCEEDED", "FAILED " + TIMED_OUT);

        cluster.nodeDown("n2");
        pass(60);

        assertThat(results()).hasSize(3).last().asString()
                .startsWith("FAILED " + TIMED_OUT + "; last error: no suitable node");
    }

    @Test
    void adviceForAJobOfAStackNamesTheKeyThatOutlastsTheNextDeployment() throws RejectedException {
        stack.service("sync", "sync:1", spec -> hourly(StackScenario.job().apply(spec))).deploySuccessfully();
        pass(61);
        assertThat(explanations()).singleElement().asString().contains("run-overdue", "x-mure.job-timeout");

        stack.service("sync", "sync:1", spec -> limited(hourly(StackScenario.job().apply(spec)))).deploy();
        pass(11);
        assertThat(explanations()).singleElement().asString().contains("run-timed-out", "x-mure.job-timeout");
    }

    @Test
    void aNodeThatJoinsAFinishedGlobalJobGetsTheWholeTimeout() throws RejectedException {
        create("sync:1", spec -> limited(global(spec)));
        stack.completeJob("sync");
        pass(60);

        cluster.availability("n3", Node.Availability.ACTIVE).nodeUp("n3");
        pass(9);
        assertThat(view().getRunningTasks()).isEqualTo(1);
        pass(1);
        cluster.availability("n4", Node.Availability.ACTIVE).nodeUp("n4").settle();

        assertThat(states()).containsExactly(TaskState.TASK_STATE_COMPLETE, TaskState.TASK_STATE_COMPLETE,
                TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aScheduledRunFailsAndTheNextOneStartsOnTime() throws RejectedException {
        create("sync:1", spec -> limited(hourly(global(spec))));

        pass(11);
        assertThat(results()).containsExactly("FAILED " + TIMED_OUT);
        pass(59);

        assertThat(results()).containsExactly("FAILED " + TIMED_OUT, "RUNNING");
        assertThat(view().getRunningTasks()).isEqualTo(2);
        assertThat(explanations()).isEmpty();
    }

    @Test
    void aTaskOfATimedOutRunIsNoProblemOfTheNextRun() throws RejectedException {
        create("sync:1", spec -> limited(hourly(oneAtATime(spec))));
        pass(1);
        stack.completeJob("sync");

        pass(61);

        assertThat(results()).containsExactly("FAILED " + TIMED_OUT, "RUNNING");
        assertThat(explanations()).isEmpty();
    }

    @Test
    void theNextRunStillWaitsForATaskOnANodeThatIsDown() throws RejectedException {
        create("sync:1", spec -> limited(hourly(global(spec))));
        pass(1);
        cluster.nodeDown("n1");

        pass(61);

        assertThat(results()).containsExactly("FAILED " + TIMED_OUT + "; last error: the node is down on n1",
                "RUNNING");
        assertThat(tasks()).extracting(Task::getScheduledRun).containsOnly(1L);
    }

    @Test
    void explainsARunThatOutlastsTheNextDueTimeWithAdviceThatEndsIt() throws RejectedException {
        create("sync:1", JobTimeoutTest::hourly);
        pass(60);
        assertThat(explanations()).isEmpty();

        pass(1);
        assertThat(explanations()).singleElement().returns("run-overdue", Explanation::getCause)
                .returns("the run that started at 2027-01-01 03:00 is still in progress, and delays the run due at"
                        + " 2027-01-01 04:00 UTC", Explanation::getSummary)
                .returns("mure service update --job-timeout DURATION shop_sync", Explanation::getCommand);

        stack.updateManually("sync", JobTimeoutTest::limited).cluster.settle();
        assertThat(results()).containsExactly("FAILED " + TIMED_OUT, "RUNNING");
        assertThat(explanations()).isEmpty();
    }

    @Test
    void aRemovedTimeoutSparesTheRunInProgress() throws RejectedException {
        create("sync:1", JobTimeoutTest::limited);

        stack.updateManually("sync", spec -> spec.setJobTimeout(Durations.ZERO));
        pass(20);

        assertThat(states()).containsExactly(TaskState.TASK_STATE_RUNNING);
        assertThat(stack.spec("sync").hasJobTimeout()).isFalse();
    }

    @Test
    void failsItsDeploymentKeepsItsLogAndRunsAgainWithTheNextOne() throws RejectedException {
        stack.service("web", "web:1").deploySuccessfully();
        stack.service("sync", "sync:1",
                spec -> StackScenario.job().apply(spec).setJobTimeout(Durations.fromSeconds(30)))
                .service("web", "web:2", "sync").deploy();

        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(stack.view().getMessage()).contains("shop_sync timed out after 30s");
        assertThat(stack.runningImages()).isEqualTo("sync= web=web:1");
        assertThat(states()).containsExactly(TaskState.TASK_STATE_SHUTDOWN);

        stack.deploy();
        assertThat(stack.advance(5).completeJob("sync").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }
}
