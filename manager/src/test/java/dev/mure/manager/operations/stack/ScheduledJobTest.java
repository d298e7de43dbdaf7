package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.control.overview.ServiceSummaries;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Event;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.Group;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Schedule;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateServiceResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests jobs with a schedule from the decisions through the planners, by themselves and in stacks. */
class ScheduledJobTest {

    private static final String HOURLY = "0 * * * *";

    private final StackScenario stack = new StackScenario();
    private final Scenario cluster = stack.cluster.setWallTime(at("02:30:00"));

    private static Instant at(String time) {
        return Instant.parse("2027-01-01T" + time + "Z");
    }

    private static UnaryOperator<ServiceSpec.Builder> scheduled(String cron) {
        return spec -> spec.setReplicatedJob(ReplicatedJobMode.getDefaultInstance())
                .setSchedule(Schedule.newBuilder().setCron(cron));
    }

    private void create(String image, UnaryOperator<ServiceSpec.Builder> change) throws RejectedException {
        stack.createStandalone("backup", image, spec -> change.apply(scheduled(HOURLY).apply(spec)));
    }

    private void create() throws RejectedException {
        create("backup:1", spec -> spec);
    }

    private UpdateServiceResponse update(UnaryOperator<ServiceSpec.Builder> change) throws RejectedException {
        ServiceSpec spec = change.apply(stack.spec("backup").toBuilder()).build();
        return stack.decide(new UpdateService(ServiceChanges.request(job(), spec).build(), ResolvedImage.NONE));
    }

    private UpdateServiceResponse force() throws RejectedException {
        return update(spec -> spec.setTask(spec.getTask().toBuilder().setForceUpdate(job().getRevision())));
    }

    private static UnaryOperator<ServiceSpec.Builder> image(String image) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec;
        };
    }

    private static UnaryOperator<ServiceSpec.Builder> completions(int count) {
        return spec -> spec.setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(count));
    }

    private void pass(int minutes) {
        cluster.settle();
        for (int i = 0; i < minutes; i++) {
            cluster.advance(Duration.ofMinutes(1).toMillis()).settle();
        }
    }

    private Service job() {
        return stack.storedService("backup");
    }

    private List<Task> tasks() {
        return List.copyOf(stack.state().tasksOfService(job().getId()));
    }

    private List<ScheduledRun> runs() {
        return job().getScheduleStatus().getRunsList();
    }

    private List<String> results() {
        return runs().stream().map(run -> (run.getState() + " " + run.getError()).strip()).toList();
    }

    private Instant nextDue() {
        return Instant.ofEpochSecond(job().getScheduleStatus().getNextDue().getSeconds());
    }

    @Test
    void runsAtEachDueTimeWithoutChangingTheSpecVersionOrRevision() throws RejectedException {
        create();
        Service created = job();
        pass(29);
        assertThat(tasks()).isEmpty();
        assertThat(new ServiceViews(stack.state()).service(job()).getDesiredTasks()).isZero();

        pass(1);
        assertThat(stack.runningImages()).isEqualTo("backup=backup:1");
        stack.completeJob("backup");
        cluster.leaderChange();
        pass(60);
        stack.completeJob("backup");

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
        assertThat(runs()).noneMatch(ScheduledRun::hasMissedSince);
        assertThat(tasks()).hasSize(2);
        assertThat(job().getSpecVersion()).isEqualTo(created.getSpecVersion());
        assertThat(job().getRevision()).isEqualTo(1);
    }

    @Test
    void timesMissedDuringARunCollapseIntoOneLateRun() throws RejectedException {
        create();
        pass(30 + 200);
        assertThat(tasks()).hasSize(1);

        stack.completeJob("backup").cluster.settle();
        stack.completeJob("backup");

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
        assertThat(runs().getLast().getMissedSince().getSeconds()).isEqualTo(at("04:00:00").getEpochSecond());
        assertThat(runs().getLast().getDue().getSeconds()).isEqualTo(at("06:00:00").getEpochSecond());
        assertThat(nextDue()).isEqualTo(at("07:00:00"));
    }

    @Test
    void noticesASteppedClockWithinAMinuteWithoutAnyOtherEvent() throws RejectedException {
        create();

        cluster.setWallTime(at("09:10:00"));
        pass(1);
        stack.completeJob("backup");
        assertThat(results()).containsExactly("SUCCEEDED");

        cluster.setWallTime(at("08:55:00"));
        pass(60);
        assertThat(results()).containsExactly("SUCCEEDED");
        pass(5);
        assertThat(results()).containsExactly("SUCCEEDED", "RUNNING");
    }

    @Test
    void writesNothingWhileItWaits() throws RejectedException {
        create();
        long index = stack.state().index();

        pass(29);

        assertThat(stack.state().index()).isEqualTo(index);
    }

    @Test
    void aFailureIsNotRetriedByDefaultAndRaisesOneEvent() throws RejectedException {
        create("crash:1", spec -> spec);

        pass(40);

        assertThat(tasks()).hasSize(1);
        assertThat(runs()).singleElement().extracting(ScheduledRun::getState).isEqualTo(ScheduledRun.State.FAILED);
        assertThat(new ServiceViews(stack.state()).service(job()).getTrouble()).startsWith("the last run failed: ");
        assertThat(cluster.events()).flatExtracting(Event::getAttributesList)
                .containsOnlyOnce(Label.newBuilder().setKey("run.result").setValue("failed").build());
    }

    @Test
    void endlessRetriesEndAtTheNextDueTime() throws RejectedException {
        create("crash:1", spec -> spec.setTask(spec.getTask().toBuilder()
                .setRestart(RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE))));

        pass(89);
        assertThat(results()).containsExactly("RUNNING");
        pass(2);

        assertThat(runs()).extracting(ScheduledRun::getState)
                .containsExactly(ScheduledRun.State.FAILED, ScheduledRun.State.RUNNING);
    }

    /** Starts the first run, loses its node, and returns that node once the second run is due. */
    private String loseNodeDuringFirstRun() throws RejectedException {
        cluster.updateCluster(settings -> settings.setTaskHistoryLimit(0));
        create();
        pass(31);
        String node = tasks().getFirst().getNodeId();
        cluster.nodeDown(node);
        pass(60);
        return node;
    }

    private List<Long> runsOfLiveTasks() {
        return tasks().stream().filter(TaskStates::occupiesNode).map(Task::getScheduledRun).toList();
    }

    @Test
    void noRunStartsWhileATaskMayStillRunOnANodeThatIsDown() throws RejectedException {
        String node = loseNodeDuringFirstRun();
        pass(60);
        force();
        pass(1);

        assertThat(runsOfLiveTasks()).containsExactly(1L);
        assertThat(results()).containsExactly("FAILED the node is down on " + node,
                "FAILED an earlier run may still be running on " + node + ", which is down", "INTERRUPTED", "RUNNING");
        assertThat(new Explanations(stack.state(), cluster.now(), ManagerObservations.HEALTHY).all())
                .anySatisfy(explanation -> {
                    assertThat(explanation.getSummary()).contains("the run has not started", node);
                    assertThat(explanation.getCommand()).isEqualTo("mure node rm " + node);
                });
    }

    @Test
    void aBlockedRunStartsWhenTheNodeHasReturnedAndStoppedTheTask() throws RejectedException {
        cluster.nodeUp(loseNodeDuringFirstRun());
        assertThat(runsOfLiveTasks()).containsExactly(1L);

        pass(1);

        assertThat(runsOfLiveTasks()).containsExactly(2L);
    }

    @Test
    void aBlockedRunStartsWhenTheNodeIsRemoved() throws RejectedException {
        cluster.removeNode(loseNodeDuringFirstRun());

        pass(1);

        assertThat(runsOfLiveTasks()).containsExactly(2L);
    }

    @Test
    void aBlockedJobCanBeScaledDownAndUpAndThenRemoved() throws RejectedException {
        loseNodeDuringFirstRun();
        update(completions(0));
        pass(1);
        update(completions(1));
        pass(60);
        assertThat(runsOfLiveTasks()).containsExactly(1L);

        stack.decide(new RemoveService(job().getId()));
        pass(1);

        assertThat(stack.state().services()).isEmpty();
    }

    @Test
    void aRunWithoutANodeFailsAtTheNextDueTime() throws RejectedException {
        create();
        cluster.availability("n1", Node.Availability.DRAIN).availability("n2", Node.Availability.DRAIN);

        pass(90);

        assertThat(results()).hasSize(2).first().asString().startsWith("FAILED no suitable node");
    }

    @Test
    void aBackupRunsBesideTheDatabaseAndNeverOnAnEmptyVolume() throws RejectedException {
        stack.createStandalone("db", "db:1", ScheduledJobTest::withVolume);
        pass(1);
        String dataNode = stack.state().tasks().iterator().next().getNodeId();
        create("backup:1", ScheduledJobTest::withVolume);
        pass(29);
        assertThat(stack.runningImages()).isEqualTo("backup=backup:1 db=db:1");
        assertThat(tasks()).extracting(Task::getNodeId).containsExactly(dataNode);
        stack.completeJob("backup");

        cluster.availability(dataNode, Node.Availability.DRAIN);
        pass(120);
        assertThat(tasks()).noneMatch(TaskStates::isRunning);
        cluster.availability(dataNode, Node.Availability.ACTIVE);
        pass(1);

        assertThat(tasks()).filteredOn(TaskStates::isRunning).extracting(Task::getNodeId).containsExactly(dataNode);
        assertThat(runs()).extracting(ScheduledRun::getState)
                .containsExactly(ScheduledRun.State.SUCCEEDED, ScheduledRun.State.FAILED, ScheduledRun.State.RUNNING);
    }

    private static ServiceSpec.Builder withVolume(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource("dbdata").setTarget("/data");
        return spec;
    }

    @Test
    void runsOnAgentsOfThePreviousRelease() throws RejectedException {
        cluster.agentFeatureLevel("n1", FeatureLevel.MINIMUM).agentFeatureLevel("n2", FeatureLevel.MINIMUM);
        create();

        pass(30);

        assertThat(stack.runningImages()).isEqualTo("backup=backup:1");
    }

    @Test
    void startsEachDueTimeOnceWithoutATaskHistory() throws RejectedException {
        cluster.updateCluster(settings -> settings.setTaskHistoryLimit(0));
        create("backup:1", spec -> spec.setReplicatedJob(
                ReplicatedJobMode.newBuilder().setTotalCompletions(2).setMaxConcurrent(1)));

        for (int hour = 0; hour < 2; hour++) {
            pass(60);
            stack.completeJob("backup").cluster.settle();
            stack.completeJob("backup").cluster.settle();
        }

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
    }

    @Test
    void anUpdateNeitherStartsNorStopsARun() throws RejectedException {
        create();
        assertThat(update(image("backup:2")).getForcedRun()).isZero();
        update(completions(2));
        assertThat(tasks()).isEmpty();

        pass(30);
        update(image("backup:3"));
        pass(1);
        assertThat(stack.runningImages()).isEqualTo("backup=backup:2,backup:2");
        stack.completeJob("backup");
        pass(60);

        assertThat(stack.runningImages()).isEqualTo("backup=backup:3,backup:3");
    }

    @Test
    void forceRunsNowAndWaitsForEverySlotOfTheInterruptedRun() throws RejectedException {
        create("backup:1", completions(2));
        assertThat(force().getForcedRun()).isEqualTo(1);
        pass(1);

        assertThat(force().getWarningsList()).anyMatch(warning -> warning.contains("the run in progress is stopped"));
        cluster.observe(tasks().getFirst(), TaskState.TASK_STATE_SHUTDOWN);
        assertThat(tasks()).hasSize(2);
        pass(1);

        assertThat(tasks()).filteredOn(TaskStates::isRunning).extracting(Task::getScheduledRun).containsExactly(2L, 2L);
        assertThat(results()).containsExactly("INTERRUPTED", "RUNNING");
        assertThat(nextDue()).isEqualTo(at("03:00:00"));
    }

    @Test
    void aChangedScheduleMakesUpForNothing() throws RejectedException {
        create();

        update(scheduled("15 * * * *"));

        assertThat(tasks()).isEmpty();
        assertThat(nextDue()).isEqualTo(at("03:15:00"));
    }

    @Test
    void removingTheScheduleStartsNothingUntilTheContainerChanges() throws RejectedException {
        create();

        update(ServiceSpec.Builder::clearSchedule);
        update(completions(2));
        update(completions(1));
        pass(90);
        assertThat(tasks()).isEmpty();

        update(image("backup:2"));
        pass(1);
        assertThat(stack.runningImages()).isEqualTo("backup=backup:2");
        assertThat(job().hasScheduleStatus()).isFalse();
    }

    @Test
    void aRunningOrdinaryJobThatGetsAScheduleFinishesFirst() throws RejectedException {
        stack.createStandalone("backup", "backup:1", StackScenario.job());
        pass(1);

        update(scheduled(HOURLY));
        pass(40);
        assertThat(tasks()).singleElement().matches(task -> EffectiveTaskState.fillsSlot(stack.state(), task));
        stack.completeJob("backup");

        assertThat(results()).containsExactly("SUCCEEDED", "RUNNING");
    }

    @Test
    void scalingToZeroSuspendsTheSchedule() throws RejectedException {
        create("backup:1", completions(0));
        pass(100);

        update(completions(1));

        assertThat(runs()).isEmpty();
        assertThat(nextDue()).isEqualTo(at("05:00:00"));
    }

    @Test
    void aGlobalJobRunsOnlyAtItsTimesAndSkipsANodeThatIsDown() throws RejectedException {
        create("backup:1", spec -> spec.setGlobalJob(GlobalJobMode.getDefaultInstance()));
        pass(30);
        stack.completeJob("backup");

        cluster.availability("n3", Node.Availability.ACTIVE).nodeUp("n3").nodeDown("n1");
        assertThat(tasks()).hasSize(2);
        pass(60);
        assertThat(tasks()).filteredOn(TaskStates::isRunning).extracting(Task::getNodeId)
                .containsExactlyInAnyOrder("n2", "n3");
        stack.completeJob("backup");
        cluster.nodeUp("n1").settle();

        assertThat(results()).containsExactly("SUCCEEDED", "SUCCEEDED");
        assertThat(tasks()).noneMatch(TaskStates::isDesired);
    }

    @Test
    void thePlanOfAnUpdateEndsAndListsTheScheduleButNoWaves() throws RejectedException {
        create();
        ServiceSpec spec = scheduled("5 * * * *").apply(image("backup:2").apply(stack.spec("backup").toBuilder()))
                .build();
        List<Mutation> update = new UpdateService(ServiceChanges.request(job(), spec).build(), ResolvedImage.NONE)
                .decide(stack.state(), cluster.now()).mutations();

        assertThat(Forecast.of(stack.state(), job().getId(), update, cluster.now(), () -> true))
                .isEqualTo(new Forecast(List.of(), 0, OptionalLong.empty(), List.of(), "", 0, 0, 0));
        assertThat(UpdateDifferences.WITHOUT_VALUES.asLines(stack.state(), job(), spec, update))
                .contains("schedule: 0 * * * * -> 5 * * * *");
    }

    @Test
    void theOverviewShowsAnIdleJobAsHealthyWithItsNextRun() throws RejectedException {
        create();
        pass(1);

        assertThat(summary().getNextRun()).isEqualTo("next run 2027-01-01 03:00 UTC");
        assertThat(summary().getGroup()).isEqualTo(Group.GROUP_RUNS);
        assertThat(summary().getCells().getWaiting()).isZero();
        pass(29);
        assertThat(summary().getNextRun()).isEmpty();
    }

    @Test
    void theOverviewShowsAJobAsBrokenUntilARunSucceeds() throws RejectedException {
        create("crash:1", spec -> spec);
        pass(40);
        update(image("backup:2"));
        assertThat(summary().getGroup()).isEqualTo(Group.GROUP_BROKEN);

        force();
        pass(1);
        stack.completeJob("backup");

        assertThat(summary().getGroup()).isEqualTo(Group.GROUP_RUNS);
    }

    private ServiceSummary summary() {
        Explanations explanations = new Explanations(stack.state(), cluster.now(), ManagerObservations.HEALTHY);
        return new ServiceSummaries(stack.state(), cluster.now(), explanations).of(job());
    }

    @Test
    void rejectsBadSchedulesBeforeAnythingChanges() {
        assertThatThrownBy(() -> stack.createStandalone("backup", "backup:1", scheduled("0 0 30 2 *")))
                .hasMessageContaining("is never due");
        assertThatThrownBy(() -> create("backup:1", StackScenario.replicas(1)))
                .hasMessageStartingWith("schedule: only a job can have a schedule");
        assertThatThrownBy(() -> stack.createStandalone("backup", "backup:1", scheduled("daily")))
                .hasMessageContaining("is not a cron expression");
        assertThatThrownBy(() -> create("backup:1",
                spec -> spec.setSchedule(spec.getSchedule().toBuilder().setTimeZone("Berlin"))))
                .hasMessageStartingWith("schedule-timezone: \"Berlin\" is not a known time zone");
        assertThatThrownBy(() -> stack.service("db", "db:1").service("backup", "b:1", scheduled("61 * * * *")).deploy())
                .hasMessageContaining("backup").hasMessageContaining("is not valid");
        assertThat(stack.state().services()).isEmpty();
    }

    @Test
    void aMacroIsStoredAsWritten() throws RejectedException {
        create("backup:1", scheduled("@daily"));

        assertThat(stack.spec("backup").getSchedule().getCron()).isEqualTo("@daily");
        assertThat(nextDue()).isEqualTo("2027-01-02T00:00:00Z");
    }

    @Test
    void warnsOfAStepThatIsLongerThanItsField() throws RejectedException {
        create();

        assertThat(update(scheduled("*/60 */24 * * *")).getWarningsList()).isEmpty();
        assertThat(update(scheduled("*/90 * * * *")).getWarningsList()).singleElement().asString()
                .startsWith("schedule: \"*/90\" selects only its first value");
    }

    @Test
    void aDeploymentNeitherRunsNorAwaitsTheJob() throws RejectedException {
        stack.service("backup", "backup:1", scheduled(HOURLY)).service("web", "web:1", "backup").deploySuccessfully();
        assertThat(stack.runningImages()).isEqualTo("backup= web=web:1");
        force();
        pass(1);
        stack.completeJob("backup");

        assertThat(StackScenario.effects(stack.deploy())).allMatch(effect -> effect.endsWith("UNCHANGED"));
        stack.service("backup", "backup:2", scheduled("5 * * * *")).deploySuccessfully();

        assertThat(tasks()).hasSize(1);
        assertThat(nextDue()).isEqualTo(at("03:05:00"));
    }

    @Test
    void aFailedJobThatGetsAScheduleInTheNextDeploymentWaitsForIt() throws RejectedException {
        stack.service("web", "web:1").deploySuccessfully();
        stack.service("backup", "crash:1", spec -> StackScenario.job().apply(spec).setTask(spec.getTask().toBuilder()
                .setRestart(RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.NONE)))).deploy();
        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);

        stack.service("backup", "backup:1", scheduled(HOURLY)).deploySuccessfully();

        assertThat(runs()).isEmpty();
        assertThat(tasks()).hasSize(1);
    }

    @Test
    void aStackRollbackRestoresTheJobWithoutRunningIt() throws RejectedException {
        stack.service("backup", "backup:1", scheduled(HOURLY)).deploySuccessfully();
        ServiceSpec before = stack.spec("backup");
        stack.service("backup", "backup:2", scheduled("5 * * * *")).deploySuccessfully().rollBack();

        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(stack.spec("backup")).isEqualTo(before);
        assertThat(tasks()).isEmpty();
        pass(30);
        assertThat(stack.runningImages()).isEqualTo("backup=backup:1");
    }

    @Test
    void aStackRollbackRemovesAScheduleOrAJobThatTheDeploymentAdded() throws RejectedException {
        stack.service("backup", "backup:1", StackScenario.job()).deploy();
        stack.advance(2).completeJob("backup").runToEnd();
        stack.service("backup", "backup:2", scheduled(HOURLY)).service("report", "report:1", scheduled(HOURLY))
                .deploySuccessfully().rollBack();

        assertThat(stack.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        pass(60);

        assertThat(stack.runningImages()).isEqualTo("backup=");
        assertThat(job().hasSchedule()).isFalse();
        assertThat(tasks()).hasSize(1);
    }
}
