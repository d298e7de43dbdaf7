package dev.mure.manager.operations.stack;

import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_PAUSED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_UPDATING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SlotsText;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Explanation;
import dev.mure.v1.GenericResource;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.Order;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests updates, rollbacks and drains of a worker whose old tasks use a grace period of 30 minutes. */
class SlowStopsTest {

    private final StackScenario shop = new StackScenario();
    private final ServiceSpec.Builder settings = ServiceSpec.newBuilder();

    /** Older managers do not record the time, so the task would otherwise differ between releases for good. */
    @Test
    void aTaskHasTheTimeOfItsOrderOnlyUntilItComplies() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        assertThat(tasks()).map(task -> task.getDesired().getClockMillis() > 0).containsExactly(true, true);

        finishJobs();
        assertThat(tasks()).map(task -> task.getDesired().getClockMillis()).containsExactly(0L, 0L);
    }

    @Test
    void aDeploymentNamesTheMembersThatLeaveAndWaitsForThem() throws Exception {
        members(4).deploySuccessfully();
        assertThat(members(2).deploy().getChangesList()).filteredOn(StackChange::hasRemovedSlots)
                .map(change -> SlotsText.format(change.getRemovedSlots()))
                .containsExactly("slots 4, 3 (scale-down, 1 at a time)");
        for (int slot : List.of(4, 3)) {
            pass(20);
            assertThat(stopping()).map(Task::getSlot).containsExactly(slot);
            assertThat(shop.isInProgress()).isTrue();
            finishJobs();
        }
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aRollbackNamesTheMembersThatLeave() throws Exception {
        members(2).deploySuccessfully();
        members(4).deploySuccessfully();
        assertThat(shop.rollBack().getStepsList()).singleElement().satisfies(step -> {
            assertThat(step.getDifferencesList()).containsExactly("replicas: 4 -> 2");
            assertThat(SlotsText.format(step.getRemovedSlots())).isEqualTo("slots 4, 3 (scale-down, 1 at a time)");
        });
    }

    private StackScenario members(int replicas) {
        settings.getMaxUnavailableBuilder().setCount(1);
        settings.getTaskBuilder().getContainerBuilder().setHostname("worker{{.Task.Slot}}");
        return worker("busy:1", replicas);
    }

    // ---- an abandoned release does not start

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRolledBackReleaseNeverStarts(boolean onAnotherNode) throws Exception {
        worker("busy:1", 1).service("web", "web:1").deploySuccessfully();
        if (onAnotherNode) {
            shop.cluster.availability(tasks().getFirst().getNodeId(), Node.Availability.PAUSE);
        }
        worker("busy:2", 1).service("web", "crash:2").deploy();
        pass(25);
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_STARTED);

        finishJobs();
        assertThat(startedRevisions()).containsExactly(1L, 1L);
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aSupersededReleaseNeverStarts() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        update("busy:3");
        finishJobs();
        assertThat(startedRevisions()).containsExactly(1L, 3L);
    }

    @ParameterizedTest
    @CsvSource({"PAUSE, false, 5", "PAUSE, true, 5", "PAUSE, false, 0", "CONTINUE, false, 5", "CONTINUE, true, 0"})
    void aSupersededReleaseRunsIfTheNextCannotBePrepared(UpdateConfig.FailureAction action, boolean onAnotherNode,
            int historyLimit) throws Exception {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(historyLimit));
        settings.getUpdateBuilder().setFailureAction(action);
        worker("busy:1", 1).deploySuccessfully();
        if (onAnotherNode) {
            shop.cluster.availability(tasks().getFirst().getNodeId(), Node.Availability.PAUSE);
        }
        update("quick:2");

        update("bad:3");
        shop.cluster.leaderChange();
        pass(1);
        finishJobs();
        pass(2);

        assertThat(shop.runningImages()).isEqualTo("worker=quick:2");
        assertThat(rollout().getFailure().getSlot()).isEqualTo(1);
        update("quick:4");
        pass(1);
        assertThat(shop.runningImages()).isEqualTo("worker=quick:4");
    }

    @Test
    void aSupersededReleaseWaitsForTheStartDeadlineOfATaskThatFindsNoNode() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("quick:2");
        shop.updateManually("worker", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.labels.zone==none");
            return image("quick:3").apply(spec);
        });
        finishJobs();

        pass(4);
        assertThat(startedRevisions()).containsExactly(1L);
        pass(2);
        assertThat(startedRevisions()).containsExactly(1L, 2L);
    }

    @Test
    void aThirdUpdateDoesNotMakeAnUnpreparedReleaseTheFallback() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("quick:2");

        shop.updateManually("worker", image("bad:3"));
        update("bad:4");
        finishJobs();

        assertThat(shop.runningImages()).isEqualTo("worker=quick:2");
    }

    @Test
    void aRejectedReleaseIsNoFallback() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("quick:2");
        shop.cluster.commit(Mutation.newBuilder().setPutRevision(
                shop.state().currentRevision(shop.storedService("worker")).orElseThrow().toBuilder()
                        .setRejected(true)));

        update("bad:3");
        finishJobs();

        assertThat(startedRevisions()).containsExactly(1L, 1L);
    }

    @Test
    void aTypoDuringADrainLeavesTheReplacementItsRelease() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        drain(tasks().getFirst().getNodeId());

        update("bad:2");
        finishJobs();

        assertThat(startedRevisions()).containsExactly(1L, 1L);
    }

    @Test
    void aReleaseThatWasPreparedAndCrashesHasNoFallback() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("quick:2");
        update("crash:3");

        shop.cluster.observe(stopping().getFirst(), TaskState.TASK_STATE_SHUTDOWN);
        pass(1);

        assertThat(startedRevisions()).doesNotContain(2L);
    }

    @Test
    void aTaskWhoseCancellationCameTooLateIsStoppedLikeAnyOther() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        List<Task> swapping = tasks();
        shop.updateManually("worker", image("busy:3"));
        shop.cluster.observe(swapping.getFirst(), TaskState.TASK_STATE_SHUTDOWN)
                .observe(swapping.getLast(), TaskState.TASK_STATE_RUNNING);
        pass(25);
        assertThat(startedRevisions()).containsExactly(1L, 2L);
        finishJobs();
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aRollbackCancelsTheReplacementsOfADrainBeyondItsParallelism() throws Exception {
        settings.getUpdateBuilder().getParallelismBuilder().setCount(2);
        worker("quick:1", 4).deploySuccessfully();
        worker("busy:2", 4).deploySuccessfully();
        drain("n1");
        assertThat(stopping()).hasSize(2);
        shop.rollBack();
        shop.advance(1);
        finishJobs();
        assertThat(startedRevisions()).filteredOn(revision -> revision == 2).hasSize(4);
    }

    @Test
    void aWaitingTaskDoesNotStartOnANodeThatIsDrainedMeanwhile() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        drain(stopping().getFirst().getNodeId());
        finishJobs();
        assertThat(tasks()).filteredOn(TaskStates::hasStarted).extracting(Task::getNodeId).containsExactly("n1", "n2");
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    // ---- waiting is progress

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void aDeploymentOutlastsItsDeadlinesAndItsLeader(int historyLimit) throws Exception {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(historyLimit));
        worker("busy:1", 2).deploySuccessfully();
        worker("busy:2", 2).deploy();
        for (int slot = 1; slot <= 2; slot++) {
            pass(15);
            shop.cluster.leaderChange();
            pass(14);
            assertThat(stopping()).hasSize(1);
            finishJobs();
        }
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void theStartDeadlineRunsFromTheExitOfTheOldTask() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("hang:2");
        pass(12);
        finishJobs();
        pass(4);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        pass(2);
        assertThat(rollout().getFailure().getError()).startsWith("not running within 5m0s");
    }

    @Test
    void theDeadlineOfAnotherSlotStillApplies() throws Exception {
        settings.getUpdateBuilder().setStartDeadline(Durations.fromSeconds(20)).getParallelismBuilder().setCount(2);
        worker("busy:1", 2).deploySuccessfully();
        update("hang:2");
        shop.cluster.observe(stopping().getLast(), TaskState.TASK_STATE_SHUTDOWN);
        pass(1);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_PAUSED);
        assertThat(rollout().getFailure().getSlot()).isEqualTo(2);
        assertThat(notes()).as("an update would resume the rollout").extracting(Explanation::getCommand)
                .containsExactly("");
    }

    @Test
    void aTaskThatOutlivesItsGracePeriodIsNoProgress() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        pass(34);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        assertThat(notes()).isEmpty();
        pass(2);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_PAUSED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stopHooksGetAnotherGracePeriod(boolean removedMeanwhile) throws Exception {
        settings.getTaskBuilder().addPreStopBuilder().addCommand("hand-over");
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        if (removedMeanwhile) {
            shop.cluster.runningWith(stopping().getFirst(), ContainerStatus.newBuilder().setHooksBegun(true).build());
            shop.updateManually("worker", spec -> spec.setTask(spec.getTask().toBuilder().clearPreStop()));
        }
        pass(40);
        assertThat(notes()).singleElement().asString().contains("is killed in 20m0s at the latest");
        shop.cluster.leaderChange();
        pass(24);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        pass(2);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_PAUSED);
    }

    @Test
    void stoppingAFailedAttemptIsNoProgress() throws Exception {
        settings.getUpdateBuilder().setOrder(Order.START_FIRST).setStartDeadline(Durations.fromSeconds(20))
                .setFailureAction(UpdateConfig.FailureAction.CONTINUE);
        worker("quick:1", 1).deploySuccessfully();
        update("hang-busy:2");
        pass(11);
        assertThat(rollout().getPauseCause()).isEqualTo(PauseCause.PAUSE_CAUSE_NO_PROGRESS);
    }

    @Test
    void startFirstWaitsOnlyForTheOldTaskOfAnEarlierUpdate() throws Exception {
        settings.getUpdateBuilder().setOrder(Order.START_FIRST);
        worker("busy:1", 1).deploySuccessfully();
        worker("busy:2", 1).deploySuccessfully();
        pass(1);
        assertThat(notes()).isEmpty();

        update("busy:3");
        pass(25);
        finishJobs();
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void startFirstWaitsForTheCapacityOfAnotherSlotsOldTask() throws Exception {
        shop.cluster.availability("n2", Node.Availability.PAUSE);
        GenericResource.Builder licenses = GenericResource.newBuilder();
        licenses.getDiscreteResourceSpecBuilder().setKind("license").setValue(3);
        shop.cluster.declareResources("n1", licenses.build());
        licenses.getDiscreteResourceSpecBuilder().setValue(1);
        settings.getTaskBuilder().getResourcesBuilder().getReservationsBuilder().addGenericResources(licenses);
        settings.getUpdateBuilder().setOrder(Order.START_FIRST);
        worker("busy:1", 2).deploySuccessfully();
        update("busy:2");
        pass(25);
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        finishJobs();
        assertThat(rollout().getState()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void aDrainKeepsTheBudgetUntilTheReplacementRuns(int historyLimit) throws Exception {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(historyLimit));
        worker("busy:1", 4).deploySuccessfully();
        drain("n1");
        pass(25);
        assertThat(stopping()).hasSize(1);
        assertThat(explanations().of(shop.state().node("n1").orElseThrow())).extracting(Explanation::getCause)
                .containsExactly("node-draining", "slow-stop");

        shop.updateManually("worker", gracePeriod(0));
        assertThat(stopping()).as("until the kill is reported").hasSize(1);
        shop.cluster.observe(stopping().getFirst(), TaskState.TASK_STATE_SHUTDOWN);
        assertThat(stopping()).as("until the replacement runs").isEmpty();
        shop.advance(1);
        assertThat(stopping()).hasSize(1);
    }

    @Test
    void aStackThatIsDeployedAgainWaitsForTheTaskOnItsVolume() throws Exception {
        settings.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME)
                .setSource("shop_spool").setTarget("/spool");
        worker("busy:1", 1).deploySuccessfully();
        Task old = tasks().getFirst();
        shop.remove();
        shop.advance(1).deploy();
        pass(25);
        assertThat(shop.view().getServices(0).getMessage())
                .isEqualTo("waits for the old shop_worker.1 to stop: 4m59s left at most");
        shop.cluster.observe(old, TaskState.TASK_STATE_SHUTDOWN);
        shop.reconcile();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aCommandWithoutARolloutWaitsToo() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        drain("n1");
        UpdateOutcome first = outcome(UpdateGoals.stable());
        pass(25);
        UpdateOutcome later = outcome(first.getGoal());
        assertThat(later.getResult()).isEqualTo(UpdateOutcome.Result.PENDING);
        pass(6);
        UpdateOutcome overdue = outcome(later.getGoal());
        pass(11);
        assertThat(outcome(overdue.getGoal()).getResult()).isEqualTo(UpdateOutcome.Result.NOT_STABLE);
    }

    // ---- what the user sees

    @Test
    void onlyTheExplanationNamesTheTaskAndItsKill() throws Exception {
        worker("busy:1", 1).deploySuccessfully();
        update("busy:2");
        assertThat(notes()).as("an ordinary stop").isEmpty();
        pass(10);
        String task = "shop_worker.1." + stopping().getFirst().getId();
        RolloutView view =
                new RolloutViews(shop.state(), shop.cluster.now()).of(shop.storedService("worker"), rollout());
        assertThat(view.getWaitingForList()).containsExactly(
                "shop_worker.1 waits for the old task to stop: 20m0s left at most");
        assertThat(view.hasEstimate()).isFalse();
        assertThat(explanations().all()).extracting(Explanation::getCause)
                .containsExactly("changed-by-hand", "slow-stop");
        assertThat(explanations().of(tasks().getLast())).isEqualTo(notes());
        assertThat(notes()).singleElement().satisfies(note -> {
            assertThat(note.getUrgency()).isEqualTo(Urgency.URGENCY_NOTE);
            assertThat(note.getDetailsList()).containsExactly(task + " on n1 is killed in 20m0s at the latest");
            assertThat(note.getCommand()).isEqualTo("mure service update --stop-grace-period 0s --detach shop_worker");
        });
    }

    private StackScenario worker(String image, int replicas) {
        settings.getReplicatedBuilder().setReplicas(replicas);
        return shop.service("worker", image, spec -> gracePeriod(30).apply(spec.mergeFrom(settings.build())));
    }

    private static UnaryOperator<ServiceSpec.Builder> gracePeriod(int minutes) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().setStopGracePeriod(Durations.fromMinutes(minutes));
            return spec;
        };
    }

    private static UnaryOperator<ServiceSpec.Builder> image(String image) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec;
        };
    }

    private void update(String image) throws RejectedException {
        shop.updateManually("worker", image(image)).cluster.settle();
    }

    private void drain(String node) {
        shop.cluster.availability(node, Node.Availability.DRAIN).settle();
    }

    private void pass(int minutes) {
        for (int i = 0; i < minutes * 6; i++) {
            shop.cluster.settle().advance(10_000);
            shop.reconcile();
        }
    }

    /** Lets the stopping tasks exit, and their successors prove themselves. */
    private void finishJobs() {
        for (Task old : stopping()) {
            // An agent starts these before the managers learn of the exit.
            List<Task> next = tasks().stream()
                    .filter(task -> task.getDesired().getStartAfterStopOf().equals(old.getId())).toList();
            shop.cluster.observe(old, TaskState.TASK_STATE_SHUTDOWN);
            for (Task task : next) {
                String image = ExpandedSpec.of(shop.state(), task).getContainer().getImage();
                shop.cluster.observe(task,
                        image.startsWith("hang") ? TaskState.TASK_STATE_STARTING : TaskState.TASK_STATE_RUNNING);
            }
        }
        shop.reconcile();
        shop.advance(15);
    }

    private List<Task> tasks() {
        return shop.state().tasksOfService(shop.storedService("worker").getId());
    }

    private List<Task> stopping() {
        return tasks().stream().filter(task -> TaskStates.isRunning(task) && !TaskStates.isDesired(task)).toList();
    }

    private List<Long> startedRevisions() {
        return tasks().stream().filter(TaskStates::hasStarted).map(Task::getRevision).toList();
    }

    private Rollout rollout() {
        return shop.state().rollout(shop.storedService("worker").getId()).orElseThrow();
    }

    private UpdateOutcome outcome(UpdateGoal goal) {
        return new ServiceViews(shop.state()).progress(shop.storedService("worker"), goal, shop.cluster.now())
                .getService().getOutcome();
    }

    private Explanations explanations() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY);
    }

    private List<Explanation> notes() {
        return explanations().all().stream().filter(note -> note.getCause().equals("slow-stop")).toList();
    }
}
