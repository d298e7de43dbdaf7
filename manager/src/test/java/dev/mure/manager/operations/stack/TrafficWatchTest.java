package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.stack.TrafficScenario.Release;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.ResumeRollout;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests how a single replica is judged against the old revision's past, during its update and afterwards. */
class TrafficWatchTest {

    private static final String GOOD = Release.WORKS.image(1);
    private static final String BAD = Release.RESPONDS_500.image(2);

    private final TrafficScenario site = new TrafficScenario().requestsPerSecond(2);
    private final StackScenario shop = site.shop;

    @Test
    void errorsPauseAnUpdateWithDefaultSettingsAndAResumeJudgesItAgain() throws RejectedException {
        create(FailureAction.PAUSE);
        update(BAD);
        assertThat(site.rollout().getMessage())
                .matches(
                        "update paused because revision 2 failed (\\d+) of \\1 requests, against 0 of 120 before the update");

        control(ControlRolloutRequest.newBuilder().setResume(ResumeRollout.getDefaultInstance()));

        assertThat(site.runUntil(() -> RolloutStates.isPaused(site.rollout()))).isBetween(15.0, 30.0);
        assertThat(revision(2).getStable()).isFalse();
    }

    @Test
    void aFewErrorsDelayTheCompletionByAtMostAMinuteAndTheRevisionIsNotStableYet() throws RejectedException {
        create(FailureAction.ROLLBACK);
        startUpdate(BAD);
        site.run(4).requestsPerSecond(0);

        assertThat(site.runUntil(() -> !RolloutStates.isInProgress(site.rollout()))).isBetween(60.0, 63.0);
        assertThat(site.rollout().getVerdict().getSummary()).startsWith("not judged yet: revision 2 failed ");
        site.run(30);
        assertThat(revision(2).getStable()).isFalse();
    }

    @Test
    void aLateVerdictRollsBackThroughAChangeOfLeaderAndOfScale() throws RejectedException {
        create(FailureAction.ROLLBACK);
        updateWithoutRequests(BAD);
        shop.updateManually("web", StackScenario.replicas(2));

        site.requestsPerSecond(2).run(10).leaderChange().run(40);

        assertThat(shop.runningImages()).isEqualTo("web=" + GOOD + "," + GOOD);
        assertThat(revision(2).getRejected()).isTrue();
        assertThat(problems()).singleElement().extracting(Explanation::getSummary).asString()
                .startsWith("rolled back to revision 1: revision 2 failed ");
    }

    @Test
    void aLateVerdictWithAnotherFailureActionIsReportedUntilAPromotion() throws RejectedException {
        create(FailureAction.PAUSE);
        updateWithoutRequests(BAD);

        site.requestsPerSecond(2).run(60);

        assertThat(site.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.getSummary()).startsWith("the update completed, but revision 2 failed ");
            assertThat(problem.getCommand()).isEqualTo("mure service rollback shop_web");
        });
        assertThat(revision(2).getRejected()).isTrue();

        control(ControlRolloutRequest.newBuilder().setPromote(PromoteRollout.getDefaultInstance()));

        assertThat(problems()).map(Explanation::getCause, Explanation::getCommand)
                .containsExactly(tuple("domain-failing", "mure service logs --tail 50 shop_web"));
        assertThat(revision(2).getRejected()).isFalse();
    }

    @Test
    void aPromotionEndsTheWatch() throws RejectedException {
        create(FailureAction.ROLLBACK);
        updateWithoutRequests(BAD);

        control(ControlRolloutRequest.newBuilder().setPromote(PromoteRollout.getDefaultInstance()));

        assertStaysDespiteErrors();
    }

    @Test
    void anUpdateThatReplacesNoTaskEndsTheWatch() throws RejectedException {
        create(FailureAction.ROLLBACK);
        updateWithoutRequests(BAD);

        shop.updateManually("web", spec -> spec.addLabels(Label.newBuilder().setKey("team")));

        assertStaysDespiteErrors();
    }

    @Test
    void theWatchEndsAfterTenMinutes() throws RejectedException {
        create(FailureAction.ROLLBACK);
        updateWithoutRequests(BAD);

        assertThat(site.runUntil(() -> !site.rollout().hasWatch())).isBetween(600.0, 606.0);

        assertThat(site.rollout().getVerdict().getSummary()).isEqualTo("not judged: revision 2 got no requests");
        assertStaysDespiteErrors();
    }

    @Test
    void noJudgeTurnsTheWatchOff() throws RejectedException {
        create(FailureAction.ROLLBACK);
        shop.updateManually("web", spec -> spec.setUpdate(spec.getUpdate().toBuilder().setNoJudge(true)));

        update(BAD);

        assertStaysDespiteErrors();
    }

    @Test
    void aHotfixIsNotBlamedForAnOutageThatBeganBeforeIt() throws RejectedException {
        site.outage(true);
        create(FailureAction.ROLLBACK);

        update(BAD);

        assertStaysDespiteErrors();
    }

    @Test
    void anOutageThatAlsoHitTheOldTasksIsNotBlamedOnTheNewOnes() throws RejectedException {
        create(FailureAction.ROLLBACK);
        shop.updateManually("web", spec -> StackScenario.replicas(2).apply(spec)
                .setUpdate(spec.getUpdate().toBuilder().setDelay(Durations.fromSeconds(20))));
        site.run(10);
        startUpdate(Release.WORKS.image(2));

        site.run(5).outage(true).run(120);

        assertThat(site.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(revision(2).getRejected()).isFalse();
    }

    @Test
    void aLateVerdictRollsBackTheWholeDeploymentOnce() throws RejectedException {
        for (int version = 1; version <= 3; version++) {
            String image = version == 3 ? BAD : Release.WORKS.image(version);
            shop.service("worker", "worker:" + version).service("web", image, web(FailureAction.ROLLBACK)).deploy();
            site.requestsPerSecond(0).runUntil(() -> !shop.isInProgress());
        }
        // As a pipeline does after a commit that changes nothing in the stack.
        shop.deploy();

        site.requestsPerSecond(2).outage(true).run(700);

        assertThat(shop.runningImages()).isEqualTo("web=" + Release.WORKS.image(2) + " worker=worker:2");
        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).startsWith("shop_web: revision 3 failed ");
    }

    @Test
    void aLateVerdictWithoutEarlierRequestsIsExplainedDuringTheRollback() throws RejectedException {
        site.requestsPerSecond(0);
        for (String image : List.of(GOOD, BAD)) {
            shop.service("web", image, web(FailureAction.ROLLBACK)).deploy();
            site.runUntil(() -> !shop.isInProgress());
        }

        site.requestsPerSecond(2).runUntil(shop::isInProgress);

        assertThat(problems()).filteredOn(problem -> problem.getName().equals("shop")).singleElement()
                .satisfies(problem -> {
                    assertThat(problem.getSummary())
                            .matches("is being rolled back: shop_web: revision 2 failed \\d+ of \\d+ requests");
                    assertThat(problem.getUrgency()).isEqualTo(Urgency.URGENCY_NOTE);
                });
    }

    @Test
    void aLateVerdictIsOnlyReportedAfterTheNextDeployment() throws RejectedException {
        site.requestsPerSecond(0);
        for (List<String> images : List.of(List.of(GOOD, "worker:1"), List.of(BAD, "worker:1"),
                List.of(BAD, "worker:2"))) {
            shop.service("web", images.getFirst(), web(FailureAction.ROLLBACK)).service("worker", images.getLast())
                    .deploy();
            site.runUntil(() -> !shop.isInProgress());
        }

        site.requestsPerSecond(2).run(60);

        assertThat(shop.runningImages()).isEqualTo("web=" + BAD + " worker=worker:2");
        assertThat(problems()).singleElement().extracting(Explanation::getCause).isEqualTo("update-judged-bad");
    }

    @Test
    void errorsDoNotCountWhileTheDeploymentRestartsAnotherService() throws RejectedException {
        shop.service("db", "db:1").service("web", GOOD, web(FailureAction.ROLLBACK)).deploy();
        site.run(60);
        shop.service("db", "hanging-db:2").service("web", Release.WORKS.image(2), web(FailureAction.ROLLBACK)).deploy();
        site.run(1).outage(true).run(90);

        shop.state().tasksOfService(shop.storedService("db").getId()).stream()
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_STARTING).toList()
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_RUNNING));
        site.run(2).outage(false).run(120);

        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(site.rollout().getVerdict().getSummary()).startsWith("revision 2 failed 0 of ");
    }

    private void assertStaysDespiteErrors() {
        site.requestsPerSecond(2).run(120);
        assertThat(site.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=" + BAD);
        assertThat(revision(2).getRejected()).isFalse();
    }

    private static UnaryOperator<ServiceSpec.Builder> web(FailureAction action) {
        return spec -> TrafficScenario.domain(80).apply(StackScenario.replicas(1).apply(spec))
                .setUpdate(spec.getUpdate().toBuilder().setFailureAction(action));
    }

    private void create(FailureAction action) throws RejectedException {
        shop.createStandalone("web", GOOD, web(action));
        site.run(60);
    }

    private void startUpdate(String image) throws RejectedException {
        shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec;
        });
    }

    private void update(String image) throws RejectedException {
        startUpdate(image);
        site.runUntil(() -> !RolloutStates.isInProgress(site.rollout()));
    }

    private void updateWithoutRequests(String image) throws RejectedException {
        site.requestsPerSecond(0);
        update(image);
        assertThat(site.rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    private void control(ControlRolloutRequest.Builder request) throws RejectedException {
        shop.decide(new ControlRollout(request.setService("shop_web").build()));
    }

    private Revision revision(long number) {
        return shop.state().revision(site.web().getId(), number).orElseThrow();
    }

    private List<Explanation> problems() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all();
    }
}
