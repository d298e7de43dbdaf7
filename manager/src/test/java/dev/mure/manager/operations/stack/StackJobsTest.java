package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_UPDATING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackServiceView.WaitReason;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a migration job that fails, or that is still running when a rollback or another deployment starts. */
class StackJobsTest {

    private static final String STOP_HINT = "'mure service rm shop_migrate' stops it";

    private final StackScenario shop = new StackScenario();

    @BeforeEach
    void deployFirstRelease() throws RejectedException {
        defineRelease(1).service("mailer", "mailer:1").deploy();
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    private StackScenario defineRelease(int number) {
        return shop.service("db", "db:" + number).service("migrate", "job:" + number, job(), "db")
                .service("web", "web:" + number, "migrate");
    }

    private List<Task> jobTasks() {
        return List.copyOf(shop.state().tasksOfService(shop.storedService("migrate").getId()));
    }

    private void failRunningJob() {
        jobTasks().stream().filter(TaskStates::isRunning)
                .forEach(run -> shop.cluster.observe(run, TaskState.TASK_STATE_FAILED));
    }

    private static UnaryOperator<ServiceSpec.Builder> restartingJob(RestartPolicy.Condition condition) {
        return spec -> {
            spec.getTaskBuilder().getRestartBuilder().setCondition(condition);
            return job().apply(spec);
        };
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "ON_FAILURE"})
    void aFailedJobKeepsItsTaskAndRerunsWithTheNextDeployment(RestartPolicy.Condition condition)
            throws Exception {
        shop.service("migrate", "crash:2", restartingJob(condition), "db").service("web", "web:2", "migrate").deploy();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        List<Task> tasksAfterRollback =
                shop.advance(1).state().tasksOfService(shop.storedService("migrate").getId()).stream().toList();

        assertThat(shop.advance(900).view().getWarningsList()).singleElement().asString()
                .contains("'mure service logs shop_migrate'");
        assertThat(jobTasks()).isEqualTo(tasksAfterRollback).allMatch(TaskStates::isTerminal).extracting(Task::getId)
                .contains(shop.view().getFailure().getTaskId());
        assertThat(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all())
                .singleElement().returns("shop_migrate.1", Explanation::getName)
                .returns("not-restarted", Explanation::getCause)
                .matches(explanation -> explanation.getDetailsList()
                        .contains("full log: mure service logs shop_migrate"));

        DeployStackResponse redeployment = shop.deploy();
        assertThat(redeployment.getWarningsList()).isEmpty();
        assertThat(shop.spec("migrate").getTask().getRestart().getCondition()).isEqualTo(condition);
        assertThat(shop.storedService("migrate").getRevision()).isEqualTo(3);
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aJobIsAwaitedOnlyWhileItHasReplicas() throws Exception {
        int release = 1;
        for (int replicas : List.of(0, 1, 0, 1)) {
            String image = "web:" + ++release;
            shop.service("setup", "job:1", spec -> job().apply(spec)
                    .setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(replicas)))
                    .service("web", image, "setup").deploy();
            if (replicas > 0) {
                assertThat(shop.advance(60).runningImages()).contains("setup=job:1").doesNotContain("web=" + image);
                shop.completeJob("setup");
            }

            assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
            assertThat(shop.runningImages()).contains("web=" + image).doesNotContain("setup=job:1");
            assertThat(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all()).isEmpty();
        }
    }

    @Test
    void aFailedJobDroppedFromTheFilesIsRemovedByTheNextDeployment() throws Exception {
        shop.service("seed", "crash:1", restartingJob(RestartPolicy.Condition.NONE)).deploy();
        shop.runToEnd();
        assertThat(shop.runningImages()).contains("seed=");

        assertThat(effects(shop.without("seed").deploy())).contains("shop_seed REMOVED");
    }

    @ParameterizedTest
    @CsvSource({"true, UNCHANGED", "false, CHANGED"})
    void aFailedJobThatIsRerunManuallyCountsAsDoneOnlyIfItSucceeds(boolean succeeds, String effect) throws Exception {
        shop.service("migrate", "job:2", restartingJob(RestartPolicy.Condition.NONE), "db").deploy();
        shop.advance(2);
        failRunningJob();
        shop.runToEnd();
        shop.updateManually("migrate", spec -> {
            spec.getTaskBuilder().setForceUpdate(1);
            return spec;
        }).advance(2);
        if (succeeds) {
            shop.completeJob("migrate");
        } else {
            failRunningJob();
        }

        assertThat(effects(shop.deploy())).contains("shop_migrate " + effect);
    }

    private void runByHand(String image) throws RejectedException {
        shop.updateManually("migrate", spec -> {
            spec.getTaskBuilder().setForceUpdate(spec.getTask().getForceUpdate() + 1).getContainerBuilder()
                    .setImage(image);
            return spec;
        }).advance(2);
    }

    /** A job that succeeds only once must not hold up deployments because somebody has repeated it. */
    @ParameterizedTest
    @CsvSource({"job:2, fails, CHANGED", "job:2, fails fails, CHANGED", "job:1, fails, UNCHANGED",
        "job:2, succeeds fails, UNCHANGED", "job:2, fails succeeds fails, UNCHANGED", "job:2, runs, UNCHANGED",
        "job:2, succeeds fails fails fails fails fails fails, UNCHANGED"})
    void aRunByHandIsRepeatedIfItsImageHasOnlyFailed(String image, String runs, String effect) throws Exception {
        for (String run : runs.split(" ", -1)) {
            runByHand(image);
            switch (run) {
                case "fails" -> failRunningJob();
                case "succeeds" -> shop.completeJob("migrate");
                default -> {}
            }
        }

        assertThat(effects(shop.service("migrate", image, job(), "db").deploy())).contains("shop_migrate " + effect);
    }

    @Test
    void aRunByHandIsRepeatedIfTheMovedTagHasOnlyFailed() throws Exception {
        shop.pushImage("migrate", "sha256:" + "1".repeat(64)).deploy();
        shop.advance(2).completeJob("migrate").runToEnd();
        String moved = "sha256:" + "2".repeat(64);
        shop.decide(
                new UpdateService(ServiceChanges.request(shop.storedService("migrate"), shop.spec("migrate")).build(),
                        new ResolvedImage(Optional.of(moved), List.of())));
        shop.advance(2);
        failRunningJob();

        assertThat(effects(shop.pushImage("migrate", moved).deploy())).contains("shop_migrate CHANGED");
    }

    @Test
    void aFailedJobThatADeploymentHasAdoptedIsLeftAlone() throws Exception {
        UnaryOperator<ServiceSpec.Builder> seed = spec -> restartingJob(RestartPolicy.Condition.NONE).apply(spec)
                .addLabels(Label.newBuilder().setKey("com.docker.stack.namespace").setValue("shop"));
        shop.createStandalone("seed", "crash:1", seed).advance(5);
        shop.service("seed", "crash:1", seed).service("mailer", "mailer:2").deploySuccessfully();

        assertThat(effects(shop.deploy())).contains("shop_seed UNCHANGED");
    }

    @Test
    void aJobWhoseDeploymentWasSupersededIsAwaitedOnceItIsInTheFilesAgain() throws Exception {
        shop.service("migrate", "crash:2", job(), "db").deploy();
        shop.advance(1).deactivate("migrate").service("web", "web:2").deploySuccessfully();

        shop.service("migrate", "crash:2", job(), "db").service("web", "web:3", "migrate").deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).endsWith("web=web:2");
    }

    @Test
    void aFailedJobStartsNoneOfItsRemainingRuns() throws Exception {
        shop.service("migrate", "job:2", spec -> restartingJob(RestartPolicy.Condition.NONE).apply(spec)
                .setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(5).setMaxConcurrent(1))).deploy();
        shop.advance(2);
        failRunningJob();
        shop.reconcile();

        assertThat(shop.advance(60).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(jobTasks()).filteredOn(run -> run.getRevision() == 2).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRollbackDefersOnlyTheServicesThatTheJobDependsOn(boolean succeeds) throws Exception {
        defineRelease(2).deploy();
        shop.advance(10).service("mailer", "crash:2").service("cache", "cache:1").deploy();

        assertThat(shop.advance(60).runningImages()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:1");
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(shop.view().getWarningsList())
                .containsExactly("job shop_migrate is still running, and the rollback waits for it: " + STOP_HINT);
        assertThat(shop.view().getServicesList()).extracting(StackServiceView::getMessage)
                .contains("waits for job shop_migrate to finish", "waits for its current run to finish");
        assertThat(shop.view().getServicesList()).filteredOn(view -> view.getMessage().endsWith(" to finish"))
                .extracting(StackServiceView::getWaitReason).containsOnly(WaitReason.RUNNING_JOB);

        shop.cluster.leaderChange();
        if (succeeds) {
            shop.completeJob("migrate");
        } else {
            failRunningJob();
        }
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.advance(60).runningImages()).isEqualTo("db=db:1 mailer=mailer:1 migrate= web=web:1");
        assertThat(shop.spec("migrate").getTask().getContainer().getImage()).isEqualTo(succeeds ? "job:1" : "job:2");
        assertThat(effects(shop.service("mailer", "mailer:2").deploy())).contains("shop_migrate CHANGED");
    }

    @Test
    void aRollbackStopsWaitingAtTheDeadlineAndTheNextDeploymentAwaitsTheSameRun() throws Exception {
        defineRelease(2).deploy();
        shop.advance(10).rollBack();

        assertThat(shop.advance(590).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(shop.advance(30).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 mailer=mailer:1 migrate=job:2 web=web:1");
        assertThat(shop.view().getWarningsList()).singleElement().asString().endsWith("keeps running: " + STOP_HINT);

        shop.service("db", "db:1").deploy();
        assertThat(shop.advance(60).runningImages()).endsWith("migrate=job:2 web=web:1");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.storedService("migrate").getRevision()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSecondDeploymentWaitsForTheRunningJob(boolean stoppedAsAdvised) throws Exception {
        defineRelease(2).deploy();
        shop.advance(10);

        assertThat(defineRelease(3).deploy().getWarningsList())
                .containsExactly("job shop_migrate is still running, and the deployment waits for it: " + STOP_HINT);
        assertThat(shop.advance(60).runningImages()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:1");

        if (stoppedAsAdvised) {
            shop.decide(new RemoveService("shop_migrate"));
        } else {
            shop.completeJob("migrate");
        }
        assertThat(shop.advance(10).runningImages()).isEqualTo("db=db:3 mailer=mailer:1 migrate=job:3 web=web:1");
        assertThat(shop.view().getWarningsList()).isEmpty();
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @ParameterizedTest
    @CsvSource({"0, 600", "60, 60"})
    void aSecondDeploymentFailsAtTheDeadlineAndLeavesTheJobRunning(int progressDeadlineSeconds, int expectedWaitSeconds)
            throws Exception {
        defineRelease(2).deploy();
        shop.advance(10);
        defineRelease(3).service("web", "web:3", spec -> spec.setUpdate(UpdateConfig.newBuilder()
                .setStartDeadline(SpecSamples.seconds(30))
                .setProgressDeadline(SpecSamples.seconds(progressDeadlineSeconds))),
                "migrate").deploy();

        assertThat(shop.advance(expectedWaitSeconds - 5).view().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        assertThat(shop.advance(25).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).endsWith("keeps running: " + STOP_HINT);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 mailer=mailer:1 migrate=job:2 web=web:1");
    }

    @Test
    void aChangeThatDoesNotInterruptTheJobDoesNotWait() throws Exception {
        defineRelease(2).deploy();
        shop.advance(10).service("migrate", "job:2",
                spec -> job().apply(spec).addLabels(Label.newBuilder().setKey("team")), "db");

        assertThat(shop.deploy().getWarningsList()).isEmpty();
        assertThat(shop.advance(700).runningImages()).endsWith("migrate=job:2 web=web:1");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void pruneWaitsForTheRunningJob() throws Exception {
        defineRelease(2).deploy();
        shop.advance(10).without("migrate").without("db").service("web", "web:3").deploy(true);

        assertThat(shop.advance(60).runningImages()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:3");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("mailer=mailer:1 web=web:3");
    }

    @Test
    void aJobThatNeverStartedIsRemovedWithoutWaiting() throws Exception {
        shop.service("migrate", "job:2", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.labels.none==such");
            return job().apply(spec);
        }, "db").deploy();
        shop.advance(2).rollBack();

        assertThat(shop.advance(10).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).doesNotContain("migrate");
    }
}
