package dev.mure.manager.api.control.stack;

import static dev.mure.manager.api.control.stack.StackScenario.effects;
import static dev.mure.manager.api.control.stack.StackScenario.job;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_UPDATING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.service.RemoveService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a migration job that fails, or that is still running when a rollback or another deployment starts. */
class StackJobsTest {

    private static final String STOP = "'mure service rm shop_migrate' stops it";

    private final StackScenario shop = new StackScenario();

    @BeforeEach
    void aMigratedShop() throws RejectedException {
        release(1).service("mailer", "mailer:1").deploy();
        assertThat(shop.pass(10).finish("migrate").end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    private StackScenario release(int number) {
        return shop.service("db", "db:" + number).service("migrate", "job:" + number, job(), "db")
                .service("web", "web:" + number, "migrate");
    }

    private List<Task> runs() {
        return List.copyOf(shop.state().tasksOfService(shop.stored("migrate").getId()));
    }

    private void failRun() {
        runs().stream().filter(TaskStates::isRunning)
                .forEach(run -> shop.cluster.observe(run, TaskState.TASK_STATE_FAILED));
    }

    private static UnaryOperator<ServiceSpec.Builder> restart(RestartPolicy.Condition condition) {
        return spec -> {
            spec.getTaskBuilder().getRestartBuilder().setCondition(condition);
            return job().apply(spec);
        };
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "ON_FAILURE"})
    void aFailedJobStaysWithItsTaskAndRunsAgainWithTheNextDeployment(RestartPolicy.Condition condition)
            throws Exception {
        shop.service("migrate", "crash:2", restart(condition), "db").service("web", "web:2", "migrate").deploy();
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        List<Task> runs = shop.pass(1).state().tasksOfService(shop.stored("migrate").getId()).stream().toList();

        assertThat(shop.pass(900).view().getWarningsList()).singleElement().asString()
                .contains("'mure service logs shop_migrate'");
        assertThat(runs()).isEqualTo(runs).allMatch(TaskStates::isTerminal).extracting(Task::getId)
                .contains(shop.view().getFailure().getTaskId());
        assertThat(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all())
                .singleElement().returns("shop_migrate.1", Explanation::getName)
                .returns("not-restarted", Explanation::getCause)
                .matches(found -> found.getDetailsList().contains("full log: mure service logs shop_migrate"));

        DeployStackResponse again = shop.deploy();
        assertThat(again.getWarningsList()).isEmpty();
        assertThat(shop.spec("migrate").getTask().getRestart().getCondition()).isEqualTo(condition);
        assertThat(shop.stored("migrate").getRevision()).isEqualTo(3);
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void aFailedJobThatLeftTheFilesIsRemovedByTheNextDeployment() throws Exception {
        shop.service("seed", "crash:1", restart(RestartPolicy.Condition.NONE)).deploy();
        shop.end();
        assertThat(shop.running()).contains("seed=");

        assertThat(effects(shop.without("seed").deploy())).contains("shop_seed REMOVED");
    }

    @ParameterizedTest
    @CsvSource({"true, UNCHANGED", "false, CHANGED"})
    void aFailedJobThatWasRunByHandIsDoneOnlyIfThatSucceeded(boolean succeeds, String effect) throws Exception {
        shop.service("migrate", "job:2", restart(RestartPolicy.Condition.NONE), "db").deploy();
        shop.pass(2);
        failRun();
        shop.end();
        shop.byHand("migrate", spec -> {
            spec.getTaskBuilder().setForceUpdate(1);
            return spec;
        }).pass(2);
        if (succeeds) {
            shop.finish("migrate");
        } else {
            failRun();
        }

        assertThat(effects(shop.deploy())).contains("shop_migrate " + effect);
    }

    @Test
    void aFailedJobStartsNoneOfItsRemainingRuns() throws Exception {
        shop.service("migrate", "job:2", spec -> restart(RestartPolicy.Condition.NONE).apply(spec)
                .setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(5).setMaxConcurrent(1))).deploy();
        shop.pass(2);
        failRun();
        shop.look();

        assertThat(shop.pass(60).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(runs()).filteredOn(run -> run.getRevision() == 2).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRollbackWaitsOnlyWithTheServicesThatTheJobNeeds(boolean succeeds) throws Exception {
        release(2).deploy();
        shop.pass(10).service("mailer", "crash:2").service("cache", "cache:1").deploy();

        assertThat(shop.pass(60).running()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:1");
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(shop.view().getWarningsList())
                .containsExactly("job shop_migrate is still running, and the rollback waits for it: " + STOP);
        assertThat(shop.view().getServicesList()).extracting(StackServiceView::getMessage)
                .contains("waits for job shop_migrate to finish", "waits for its current run to finish");

        shop.cluster.leaderChange();
        if (succeeds) {
            shop.finish("migrate");
        } else {
            failRun();
        }
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.pass(60).running()).isEqualTo("db=db:1 mailer=mailer:1 migrate= web=web:1");
        assertThat(effects(shop.service("mailer", "mailer:2").deploy()))
                .contains(succeeds ? "shop_migrate UNCHANGED" : "shop_migrate CHANGED");
    }

    @Test
    void aRollbackStopsWaitingAtTheDeadlineAndTheNextDeploymentAwaitsTheSameRun() throws Exception {
        release(2).deploy();
        shop.pass(10).rollBack();

        assertThat(shop.pass(590).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(shop.pass(30).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.running()).isEqualTo("db=db:1 mailer=mailer:1 migrate=job:2 web=web:1");
        assertThat(shop.view().getWarningsList()).singleElement().asString().endsWith("keeps running: " + STOP);

        shop.service("db", "db:1").deploy();
        assertThat(shop.pass(60).running()).endsWith("migrate=job:2 web=web:1");
        assertThat(shop.finish("migrate").end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.stored("migrate").getRevision()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSecondDeploymentWaits(boolean stoppedAsAdvised) throws Exception {
        release(2).deploy();
        shop.pass(10);

        assertThat(release(3).deploy().getWarningsList())
                .containsExactly("job shop_migrate is still running, and the deployment waits for it: " + STOP);
        assertThat(shop.pass(60).running()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:1");

        if (stoppedAsAdvised) {
            shop.decide(new RemoveService("shop_migrate"));
        } else {
            shop.finish("migrate");
        }
        assertThat(shop.pass(10).running()).isEqualTo("db=db:3 mailer=mailer:1 migrate=job:3 web=web:1");
        assertThat(shop.view().getWarningsList()).isEmpty();
        assertThat(shop.finish("migrate").end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @ParameterizedTest
    @CsvSource({"0, 600", "60, 60"})
    void aSecondDeploymentFailsAtTheDeadlineAndLeavesTheJobRunning(int configured, int seconds) throws Exception {
        release(2).deploy();
        shop.pass(10);
        release(3).service("web", "web:3", spec -> spec.setUpdate(UpdateConfig.newBuilder()
                .setStartDeadline(SpecSamples.seconds(30)).setProgressDeadline(SpecSamples.seconds(configured))),
                "migrate").deploy();

        assertThat(shop.pass(seconds - 5).view().getState()).isEqualTo(ROLLOUT_STATE_UPDATING);
        assertThat(shop.pass(25).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).endsWith("keeps running: " + STOP);
        assertThat(shop.running()).isEqualTo("db=db:1 mailer=mailer:1 migrate=job:2 web=web:1");
    }

    @Test
    void aChangeThatLeavesTheRunAloneDoesNotWait() throws Exception {
        release(2).deploy();
        shop.pass(10).service("migrate", "job:2",
                spec -> job().apply(spec).addLabels(Label.newBuilder().setKey("team")), "db");

        assertThat(shop.deploy().getWarningsList()).isEmpty();
        assertThat(shop.pass(700).running()).endsWith("migrate=job:2 web=web:1");
        assertThat(shop.finish("migrate").end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void pruneWaitsToo() throws Exception {
        release(2).deploy();
        shop.pass(10).without("migrate").without("db").service("web", "web:3").deploy(true);

        assertThat(shop.pass(60).running()).isEqualTo("db=db:2 mailer=mailer:1 migrate=job:2 web=web:3");
        assertThat(shop.finish("migrate").end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.running()).isEqualTo("mailer=mailer:1 web=web:3");
    }

    @Test
    void aJobThatNeverStartedIsRemovedWithoutWaiting() throws Exception {
        shop.service("migrate", "job:2", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.labels.none==such");
            return job().apply(spec);
        }, "db").deploy();
        shop.pass(2).rollBack();

        assertThat(shop.pass(10).view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.running()).doesNotContain("migrate");
    }
}
