package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests rolling back a stack as a unit. */
class StackRollbackTest {

    private final StackScenario shop = new StackScenario();

    @Test
    void aFailureRollsBackAllChangedServicesDespiteAFailoverAtAnyStep() throws Exception {
        int steps = 0;
        while (runWithFailoverAfter(steps)) {
            steps++;
        }
        assertThat(steps).isGreaterThan(20);
    }

    /**
     * Runs a failing deployment with a leader failover after the given number of steps. Returns false if the rollback
     * had finished by then.
     */
    private static boolean runWithFailoverAfter(int steps) throws RejectedException {
        StackScenario shop = new StackScenario().service("db", "db:1").service("web", "web:1", replicas(2), "db")
                .service("worker", "worker:1").config("site", "one", "web").deploySuccessfully();
        shop.service("db", "db:2").service("web", "crash:2", replicas(3), "db").service("cache", "cache:1")
                .config("site", "two", "web").config("size", "1", "cache").without("worker").deploy(true);
        for (int i = 0; i < steps; i++) {
            shop.cluster.advance(500).runAgentSteps(1);
            shop.reconcile();
        }
        boolean inProgress = shop.isInProgress();
        shop.cluster.advanceWithoutLeader(3_000).leaderChange();

        assertThat(shop.runToEnd()).as("after %s steps", steps).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1,web:1 worker=worker:1");
        assertThat(shop.view().getMessage()).matches("shop_web.\\d on n\\d: .*");
        assertThat(shop.configContent("site")).isEqualTo("one");
        assertThat(shop.state().objectNamed(KindCase.CONFIG, "shop_size")).isEmpty();
        return inProgress;
    }

    @ParameterizedTest
    @CsvSource({"crash:1, 60, 100", "hang:1, 600, 620"})
    void aNewServiceThatNeverRunsFailsTheDeployment(String image, int minSeconds, int maxSeconds) throws Exception {
        long startMillis = shop.cluster.now();
        shop.service("db", "db:1").service("web", image, "db").deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat((int) (shop.cluster.now() - startMillis) / 1000).isBetween(minSeconds, maxSeconds);
        assertThat(shop.view().getFailedService()).isEqualTo("shop_web");
        assertThat(shop.runningImages()).isEmpty();
    }

    @Test
    void aServiceRolledBackByItsOwnPolicyRollsBackTheStack() throws Exception {
        shop.service("db", "db:1").service("web", "web:1").deploySuccessfully();
        shop.service("db", "db:2").service("web", "crash:2",
                spec -> spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK)))
                .deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
    }

    @Test
    void restoresAPrunedServiceWithItsConfigAndLogin() throws Exception {
        shop.service("web", "web:1").service("old", "old:1").config("site", "one", "old").login("old", "word")
                .deploySuccessfully();
        shop.service("web", "web:2").config("site", "two", "web").without("old").deploy(true);
        assertThat(shop.advance(20).runningImages()).isEqualTo("web=web:2");

        shop.rollBack();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("old=old:1 web=web:1");
        assertThat(shop.configContent("site")).isEqualTo("one");
        assertThat(ServiceLogins.find(shop.state(), shop.storedService("old").getId(), "old:1")).isPresent();
    }

    @Test
    void skipsFailedAndNoOpDeploymentsAndStopsAtTheFirst() throws Exception {
        shop.service("web", "web:1").deploySuccessfully().service("web", "web:2").deploySuccessfully();
        shop.service("web", "crash:3").deploy();
        shop.runToEnd();
        shop.service("web", "web:2").deploySuccessfully();

        shop.rollBack();

        assertThat(shop.advance(20).runningImages()).isEqualTo("web=web:1");
        assertThatThrownBy(shop::rollBack).hasMessageContaining("has no earlier deployment");
    }

    @Test
    void namesItsTargetsAndRejectsTheRevisionsThatItLeaves() throws Exception {
        shop.service("web", "web:1").service("old", "old:1").service("db", "db:1").deploySuccessfully();
        shop.service("web", "web:2").service("cache", "cache:1").without("old").deploy(true);
        shop.runToEnd();
        assertThat(shop.view().getRollbackTargetsList()).containsExactlyInAnyOrder("shop_web: revision 1 (web:1)",
                "shop_old: restored with old:1", "shop_cache: removed, because the deployment added it");

        shop.rollBack();
        shop.runToEnd();

        Service web = shop.storedService("web");
        assertThat(shop.state().revision(web.getId(), 2).orElseThrow().getRejected()).isTrue();
        assertThat(new RollbackTargets(shop.state(), web).manualTarget()).isEmpty();
    }

    @Test
    void aServicesPartInAnAutomaticRollbackNamesTheFailedService() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", "db").deploySuccessfully();
        shop.service("db", "db:2").service("web", "crash:2", "db").deploy();

        shop.runToEnd();

        assertThat(shop.cluster.history().stream().flatMap(transaction -> transaction.getMutationsList().stream())
                .map(Mutation::getPutRollout).filter(rollout -> rollout.getState() == ROLLOUT_STATE_ROLLBACK_STARTED)
                .map(Rollout::getMessage)).containsOnly("stack rolled back due to failure of service shop_web");
    }

    @Test
    void aSupersedingDeploymentRollsBackToTheLastCompletedOne() throws Exception {
        shop.service("db", "db:1").service("web", "web:1").config("site", "one", "web").deploySuccessfully();
        shop.service("web", "web:2").config("site", "two", "web").deploy();
        shop.advance(1).service("db", "crash:3").service("web", "web:3", "db").config("site", "three", "web").deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
        assertThat(shop.configContent("site")).isEqualTo("one");
    }

    @Test
    void aFinishedJobIsNotUndone() throws Exception {
        deployWithMigration();
        shop.service("migrate", "job:2", job()).service("web", "crash:2", "migrate").deploy();

        assertThat(shop.advance(2).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("migrate= web=web:1");
        assertThat(effects(shop.service("migrate", "job:1", job()).service("web", "web:2", "migrate").deploy()))
                .contains("shop_migrate UNCHANGED");
    }

    @Test
    void aFailedJobStopsRetryingAndDoesNotCountAsDone() throws Exception {
        deployWithMigration();
        shop.service("migrate", "crash:2", job()).service("web", "web:2", "migrate");

        for (int i = 0; i < 2; i++) {
            shop.deploy();
            assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
            assertThat(shop.runningImages()).isEqualTo("migrate= web=web:1");
            assertThat(shop.view().getFailedService()).isEqualTo("shop_migrate");
        }
    }

    private void deployWithMigration() throws RejectedException {
        shop.service("migrate", "job:1", job()).service("web", "web:1", "migrate").deploy();
        assertThat(shop.advance(2).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aBlockedServiceDoesNotStopTheOthersAndTheRollbackCanBeRetried() throws Exception {
        shop.service("db", "db:1").service("web", "web:1", port(80)).deploySuccessfully();
        shop.service("db", "db:2").service("web", "web:2").deploySuccessfully();
        shop.decide(
                new CreateService("other", port(80).apply(SpecSamples.redis("other", "other:1").toBuilder()).build(),
                        new RequestLogin(Optional.empty()), ResolvedImage.NONE));

        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_PAUSED);
        assertThat(shop.view().getMessage()).contains("shop_web: publish: port 80 is already in use by service other");
        assertThat(shop.runningImages()).contains("db=db:1 web=web:2");

        shop.decide(new RemoveService("other"));
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
    }

    @Test
    void namesTheMissedDeadlineOfAServiceThatRolledItselfBack() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> rollsBack =
                spec -> spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        shop.service("web", "web:1", rollsBack).deploySuccessfully();
        shop.service("web", "hang:2", rollsBack).deploy();
        shop.advance(2);

        Rollout update = shop.state().rollout(shop.storedService("web").getId()).orElseThrow();
        shop.commit(List.of(Mutation.newBuilder()
                .setPutRollout(update.toBuilder().setProgressDeadlineClockMillis(shop.cluster.now())).build()));
        shop.runToEnd();

        assertThat(shop.view().getMessage()).startsWith("shop_web: update rolled back without progress for 10m0s");
    }

    @Test
    void aRollbackToARevisionThatIsGoneWaitsForNeitherTheFirstBatchNorACanary() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> withCanary = spec -> replicas(3).apply(spec)
                .setUpdate(UpdateConfig.newBuilder().setCanary(Share.newBuilder().setCount(1)));
        shop.service("web", "web:1", withCanary).deploySuccessfully();
        shop.service("web", "web:2", replicas(3)).deploySuccessfully();
        // Pruning the service and bringing it back discards its revisions.
        shop.without("web").service("db", "db:1").deploy(true);
        shop.runToEnd();
        shop.rollBack();
        shop.runToEnd();

        shop.rollBack();

        assertThat(shop.advance(3).runningImages()).isEqualTo("web=web:1,web:1,web:1");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        String id = shop.storedService("web").getId();
        assertThat(shop.state().rollout(id).orElseThrow().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.state().revisionsOf(id)).extracting(Revision::getRejected).containsExactly(true, false);
    }
}
