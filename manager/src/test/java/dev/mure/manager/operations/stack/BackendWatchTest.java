package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.BackendScenario.backend;
import static dev.mure.manager.operations.stack.BackendScenario.rollback;
import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static dev.mure.v1.TaskState.TASK_STATE_STARTING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.ImageContent;
import dev.mure.v1.Mount;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Share;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how services without a domain are judged by the requests to {@code nginx}, which depends on them. */
@Tag("long")
@Tag("services")
class BackendWatchTest {

    private final BackendScenario site = new BackendScenario(116);
    private final StackScenario shop = site.shop;

    @BeforeEach
    void deployFirstRelease() throws RejectedException {
        db("db:1");
        api("api:1");
        site.front("nginx", "nginx:1", "api").deploy();
        site.run(90);
    }

    @ParameterizedTest
    @CsvSource({"1, STOP_FIRST, 0", "1, START_FIRST, 0", "3, STOP_FIRST, 30", "3, START_FIRST, 0"})
    void aBadReleaseRollsBackWithinAMinuteAcrossLeaders(int replicas, UpdateConfig.Order order, int delay)
            throws RejectedException {
        UpdateConfig.Builder update = rollback().setOrder(order).setDelay(Durations.fromSeconds(delay));
        shop.service("api", "api:1", backend(replicas, update), "db");
        site.deploy();
        shop.service("api", "faulty:2", backend(replicas, update), "db").deploy();
        site.run(15);
        assertThat(shop.isInProgress()).isTrue();
        site.leaderChange().run(45);

        assertRolledBack();
        assertThat(shop.view().getMessage()).matches(
                "shop_api: revision 2 failed \\d+ of \\d+ requests through shop_nginx, against 0 of \\d+ before the update");
        site.run(75);
        assertThat(problems()).extracting(Explanation::getName).doesNotContain("shop_nginx");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 40})
    void aBadReleaseHoldsItsDeploymentWheneverItStarts(int seconds) throws RejectedException {
        api("hang-faulty:2").deploy();
        site.run(seconds).report("api", TASK_STATE_STARTING, TASK_STATE_RUNNING).run(15);
        assertThat(shop.isInProgress()).isTrue();
        site.run(30);
        assertRolledBack();
    }

    @Test
    void aGoodReleaseIsNotBlamedForItsOwnSlowStart() throws RejectedException {
        api("hang:2").deploy();
        site.run(60).report("api", TASK_STATE_STARTING, TASK_STATE_RUNNING).run(6);
        assertThat(shop.isInProgress()).isFalse();
        site.run(70);
        assertPassed();
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 55", "4, 10, 12", "8, 10, 3", "8, 0, 60"})
    void aGoodReleaseIsNotBlamedUntilItListens(int replicas, int delay, int warmUp) throws RejectedException {
        UpdateConfig.Builder update = rollback().setDelay(Durations.fromSeconds(delay));
        shop.service("api", "api:1", backend(replicas, update), "db");
        site.deploy();

        shop.service("api", "api:2", backend(replicas, update), "db");
        site.warmUp("api", () -> warmUp).run(1).deploy();
        site.leaderChange().run(150);

        assertPassed();
    }

    @Test
    void aBadReleaseThatStartsSlowlyHoldsItsDeploymentAndRollsBackWithinAMinuteOfListening() throws RejectedException {
        api("faulty:2");

        assertThat(site.warmUp("api", () -> 100).deploy()).isBetween(100, 160);
        assertRolledBack();
    }

    @Test
    void aReleaseThatNeverListensRollsBackAfterItsStartDeadline() throws RejectedException {
        api("api:2");

        assertThat(site.warmUp("api", () -> 86_400).deploy()).isBetween(300, 360);
        assertRolledBack();
    }

    @Test
    void aGoodReleaseIsNotBlamedForTheSlowStartOfAnother() throws RejectedException {
        shop.service("auth", "auth:1");
        site.front("nginx", "nginx:1", "api", "auth").deploy();
        site.run(90);

        api("api:2").service("auth", "auth:2");
        site.warmUp("auth", () -> 60).deploy();
        site.run(150);

        assertPassed();
    }

    @Test
    void aWorkerThatNeverListensDelaysNeitherItsDeploymentNorAVerdict() throws RejectedException {
        shop.service("worker", "worker:1", backend(1, rollback()));
        site.warmUp("worker", () -> 86_400).front("nginx", "nginx:1", "api", "worker").deploy();
        site.run(90);
        shop.service("worker", "worker:2", backend(1, rollback()));
        assertThat(site.deploy()).isLessThanOrEqualTo(7);

        api("faulty:3").service("worker", "worker:3", backend(1, rollback()));

        assertThat(site.deploy()).isLessThan(60);
        assertRolledBack();
    }

    @Test
    void aNewWorkerDoesNotHideABadRelease() throws RejectedException {
        shop.service("worker", "worker:1", backend(1, rollback()));
        shop.service("api", "faulty:2", backend(2, rollback()), "db", "worker");

        assertThat(site.warmUp("worker", () -> 86_400).deploy()).isLessThan(60);
        assertRolledBack();
    }

    @Test
    void errorsCountAgainstTheBackendThatListensRatherThanAWorker() throws RejectedException {
        shop.service("a-worker", "worker:1", backend(1, rollback()));
        shop.service("api", "api:1", backend(2, rollback()), "db", "a-worker");
        site.warmUp("a-worker", () -> 86_400).deploy();
        site.run(90);

        shop.service("a-worker", "worker:2", backend(1, rollback()));
        shop.service("api", "faulty:2", backend(2, rollback()), "db", "a-worker");
        shop.deploy();
        for (int second = 0; second < 60 && shop.state().rollout(shop.storedService("api").getId())
                .filter(update -> update.getWatch().getErrors() > 0).isEmpty(); second++) {
            site.run(1);
        }

        assertThat(rollout("api").getWatch().getErrors()).isPositive();
        assertThat(rollout("a-worker").hasWatch()).isTrue();
        assertThat(rollout("a-worker").getWatch().getErrors()).isZero();
        site.run(60);
        assertRolledBack();
    }

    @Test
    void theWaitForAReleaseThatDoesNotListenSaysSo() throws RejectedException {
        api("api:2");
        site.warmUp("api", () -> 86_400);
        shop.deploy();
        site.run(100);

        assertThat(new RolloutViews(shop.state(), shop.cluster.now()).of(shop.storedService("api"), rollout("api"))
                .toString())
                .containsPattern("not listening on a TCP port yet: 3m[0-9]+s left");
    }

    @Test
    void aGoodReleaseIsNotBlamedForAnotherDependencyOfTheFront() throws RejectedException {
        shop.service("auth", "auth:1");
        api("api:2");
        site.front("nginx", "nginx:1", "api", "auth").deploy();
        shop.updateManually("auth", StackScenario.replicas(0));
        site.run(90);
        shop.updateManually("auth", StackScenario.replicas(1));
        site.run(60);
        assertPassed();
        assertThat(rollout("api").getVerdict().getSummary()).endsWith("shop_auth had no healthy task");
    }

    @Test
    void anOutageThatBeganBeforeTheFirstNewTaskIsNotBlamed() throws RejectedException {
        shop.service("api", "hang:2", backend(1, rollback().setOrder(UpdateConfig.Order.START_FIRST)), "db").deploy();
        site.run(2).errorRate(1).run(15).report("api", TASK_STATE_STARTING, TASK_STATE_RUNNING).run(60).errorRate(0)
                .run(60);
        assertPassed();
    }

    @Test
    void withoutTrafficNothingWaitsAndALateVerdictSparesAFrontThatIsStillWatched() throws RejectedException {
        site.requestsPerSecond(0).front("nginx", "nginx:2", "api").deploy();
        UpdateConfig.Builder update = rollback().setOrder(UpdateConfig.Order.START_FIRST);
        shop.service("api", "api:2", backend(1, update.clone().setNoJudge(true)), "db");
        int withoutJudging = site.deploy();
        shop.service("api", "faulty:3", backend(1, update), "db");
        assertThat(site.deploy()).isEqualTo(withoutJudging);
        site.run(100).requestsPerSecond(5).run(45);
        assertRolledBack();
        site.run(60);
        assertThat(rollout("nginx").getVerdict().getOutcome()).isEqualTo(TrafficVerdict.Outcome.PASSED);
    }

    @Test
    void theNextBadReleaseRollsBackTooAndTheFixStays() throws RejectedException {
        for (String image : List.of("faulty:2", "faulty:3")) {
            api(image);
            assertThat(site.deploy()).isLessThan(60);
            assertRolledBack();
        }
        api("api:4");
        assertThat(site.deploy()).isLessThanOrEqualTo(7);
        site.run(70);
        assertPassed();
    }

    @Test
    void aSlowFixIsNotBlamedForTheTasksThatItReplaces() throws RejectedException {
        shop.service("api", "faulty:2", backend(4, rollback().setParallelism(Share.newBuilder().setPercent(100))), "db")
                .deploy();
        site.run(4);
        shop.service("api", "api:3", backend(4, rollback().setDelay(Durations.fromSeconds(40))), "db");
        site.deploy();
        site.run(70);
        assertPassed();
    }

    @ParameterizedTest
    @CsvSource({"faulty:2, auth:2", "api:2, faulty:2"})
    void twoBackendsOfADeploymentRollBackTogetherAndAreBothNamed(String api, String auth) throws RejectedException {
        shop.service("auth", "auth:1", backend(1, rollback()));
        site.front("nginx", "nginx:1", "api", "auth").deploy();
        api(api).service("auth", auth, backend(1, rollback()));
        site.deploy();
        assertRolledBack();
        assertThat(shop.runningImages()).isEqualTo("api=api:1 auth=auth:1 db=db:1 nginx=nginx:1");
        assertThat(shop.view().getMessage()).contains("shop_api", "shop_auth");
    }

    @Test
    void allFrontsWithTasksCount() throws RejectedException {
        site.front("admin", "nginx:1", "api").front("idle", "nginx:1", "api").deploy();
        shop.updateManually("idle", StackScenario.replicas(0));
        updateImage("api", "faulty:2");
        site.run(45);
        assertThat(shop.runningImages()).contains("api=api:1");
        assertThat(rollout("api").getVerdict().getSummary()).contains("through shop_admin and shop_nginx,");
    }

    @Test
    void aFrontThatTheDeploymentUpdatesIsJudgedInstead() throws RejectedException {
        api("api:2");
        site.front("nginx", "faulty:2", "api");
        shop.deploy();
        assertThat(rollout("api").hasWatch()).isFalse();
        site.run(60);
        assertThat(shop.view().getMessage()).startsWith("shop_nginx: revision 2 failed ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"nginx", "db"})
    void aLaterUpdateOfAnotherServiceEndsTheWatch(String other) throws RejectedException {
        api("api:2");
        site.deploy();
        updateImage(other, "faulty:2");
        site.run(90);
        assertThat(shop.runningImages()).contains("api=api:2");
        assertThat(rollout("api").getVerdict().getSummary()).startsWith("not judged: ");
    }

    @ParameterizedTest
    @CsvSource({"PAUSE, false", "CONTINUE, false", "ROLLBACK, true"})
    void otherServicesAreOnlyExplained(FailureAction action, boolean noJudge) throws RejectedException {
        shop.service("api", "faulty:2", backend(1, rollback().setFailureAction(action).setNoJudge(noJudge)), "db");
        assertNotJudged("api");
        site.run(700);
        assertThat(failingDomain().getSummary())
                .matches("nginx.test is failing: revision 1 failed \\d+ of \\d+ requests in a minute; "
                        + "the errors began after the update of shop_api to revision 2");
        assertThat(failingDomain().getCommand()).isEqualTo("mure stack rollback shop");

        shop.rollBack();
        site.run(90);
        assertRolledBack();
        assertThat(problems()).isEmpty();
    }

    @Test
    void anUpdateIsNamedWithoutADependencyUnlessItIsOld() throws RejectedException {
        site.front("nginx", "nginx:1").deploy();
        updateImage("api", "api:2");
        site.errorRate(1).run(60);
        assertThat(failingDomain().getCommand()).isEqualTo("mure service rollback shop_api");

        site.errorRate(0).run(700).errorRate(1).run(60);
        assertThat(failingDomain().getSummary()).doesNotContain("shop_api");
    }

    @Test
    void aFailedFixLeadsBackToTheReleaseBeforeTheErrors() throws RejectedException {
        for (String image : List.of("faulty:2", "faulty:3")) {
            shop.service("api", image, backend(1, UpdateConfig.newBuilder()), "db");
            assertNotJudged("api");
        }
        assertThat(failingDomain().getCommand()).isEqualTo("mure service rollback --to 1 shop_api");
    }

    @Test
    void aNewImageOnDataIsNeitherJudgedNorAdvisedAgainst() throws RejectedException {
        db("faulty:2");
        assertNotJudged("db");
        assertThat(failingDomain().getSummary()).endsWith("the update of shop_db to revision 2");
        assertThat(failingDomain().getCommand()).isEqualTo("mure service logs --tail 50 shop_db");
    }

    @Test
    void adviceSparesADatabaseThatTheSameDeploymentHasUpgraded() throws RejectedException {
        db("db:2");
        shop.service("api", "faulty:2", backend(1, UpdateConfig.newBuilder()), "db");
        site.deploy();
        site.run(40);
        assertThat(failingDomain().getCommand()).isEqualTo("mure service rollback shop_api");
    }

    @Test
    void aNewSettingOnDataIsJudgedThroughAnIndirectFront() throws RejectedException {
        shop.updateManually("db", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addArgs("--read-only");
            return spec;
        });
        site.run(1).errorRate(1).run(45);
        assertThat(shop.storedService("db").getRevision()).isEqualTo(1);
    }

    @Test
    void aPushedImageOnDataIsJudged() throws RejectedException {
        String digest = "sha256:" + "2".repeat(64);
        shop.cluster.put(
                PushedImages.newVersion("faulty:2", ImageContent.newBuilder().setDigest(digest).build(), List.of()));
        shop.updateManually("db", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("faulty:2").setPushedImage(digest);
            return spec;
        });
        site.run(45);
        assertThat(shop.runningImages()).contains("db=db:1");
        assertThat(rollout("db").getVerdict().getOutcome()).isEqualTo(TrafficVerdict.Outcome.ERRORS);
    }

    @Test
    void errorsThatOutlastARollbackAreNotPutDownToTheFront() throws RejectedException {
        api("faulty:2");
        site.deploy();
        assertThat(failingDomain().getSummary()).endsWith("shop_api to revision 2, which has been replaced since");
        assertThat(failingDomain().getCommand()).isEqualTo("mure service logs --tail 50 shop_api");
    }

    @Test
    void aPromotionOverrulesTheErrors() throws RejectedException {
        api("faulty:2").deploy();
        site.run(15);
        shop.decide(new ControlRollout(ControlRolloutRequest.newBuilder().setService("shop_api")
                .setPromote(PromoteRollout.getDefaultInstance()).build()));
        site.run(90);
        assertThat(shop.runningImages()).contains("api=faulty:2");
    }

    private StackScenario api(String image) {
        return shop.service("api", image, backend(1, rollback()), "db");
    }

    private void db(String image) {
        shop.service("db", image, spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data")
                    .setTarget("/data");
            return backend(1, rollback()).apply(spec);
        });
    }

    private void updateImage(String service, String image) throws RejectedException {
        shop.updateManually(service, spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec;
        });
    }

    private void assertRolledBack() {
        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).doesNotContain("faulty");
        assertUnmarked("nginx");
    }

    private void assertPassed() {
        assertThat(rollout("api").getVerdict().getOutcome()).as(rollout("api").toString())
                .isEqualTo(TrafficVerdict.Outcome.PASSED);
        assertUnmarked("api");
    }

    private void assertNotJudged(String service) throws RejectedException {
        assertThat(site.deploy()).isLessThanOrEqualTo(7);
        site.run(45);
        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(rollout(service).hasVerdict()).isFalse();
        assertUnmarked(service);
    }

    private void assertUnmarked(String service) {
        assertThat(shop.state().currentRevision(shop.storedService(service)).orElseThrow())
                .extracting(Revision::getStable, Revision::getRejected, Revision::getFailedRequests)
                .containsExactly(true, false, "");
    }

    private Rollout rollout(String service) {
        return shop.state().rollout(shop.storedService(service).getId()).orElseThrow();
    }

    private Explanation failingDomain() {
        return problems().stream().filter(problem -> problem.getCause().equals("domain-failing")).findFirst()
                .orElseThrow();
    }

    private List<Explanation> problems() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all();
    }
}
