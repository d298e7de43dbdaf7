package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.stack.TrafficScenario.Release;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mutation;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests releases that are deployed while their predecessor fails too, or while a dependency is down. */
class OutagesTest {

    private final TrafficScenario site = new TrafficScenario().requestsPerSecond(1);
    private final StackScenario shop = site.shop;

    @BeforeEach
    void serveTheFirstRelease() throws RejectedException {
        shop.service("db", "db:1").service("api", "api:1", "db");
        deploy(Release.WORKS, 1);
        site.run(60);
    }

    private void start(String image, UpdateConfig.Builder policy) throws RejectedException {
        shop.service("web", image, spec -> TrafficScenario.domain(80).apply(spec).setUpdate(policy), "api").deploy();
    }

    private static UpdateConfig.Builder policy(FailureAction action) {
        return UpdateConfig.newBuilder().setOrder(UpdateConfig.Order.START_FIRST).setFailureAction(action);
    }

    private void deploy(Release release, int version) throws RejectedException {
        start(release.image(version), policy(FailureAction.ROLLBACK));
        site.runUntil(() -> !shop.isInProgress());
    }

    /** Leaves the site on a bad release that got no request before another superseded it. */
    private void deployTwoBadReleases() throws RejectedException {
        site.requestsPerSecond(0);
        deploy(Release.RESPONDS_500, 2);
        deploy(Release.RESPONDS_500, 3);
        site.requestsPerSecond(1).run(120);
        assertThat(shop.runningImages()).endsWith(Release.RESPONDS_500.image(2));
    }

    private void setDatabaseDown(boolean down) throws RejectedException {
        shop.updateManually("db", StackScenario.replicas(down ? 0 : 1));
        site.outage(down);
    }

    private Revision current() {
        return shop.state().currentRevision(site.web()).orElseThrow();
    }

    private List<String> reportedFailures() {
        return shop.view().getServicesList().stream().map(StackServiceView::getFailedRequests)
                .filter(failure -> !failure.isEmpty()).toList();
    }

    private Explanation explainWeb() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).of(site.web())
                .getFirst();
    }

    @Test
    void aBadReleaseDuringAnOutageStaysButIsNoSuccess() throws RejectedException {
        deployTwoBadReleases();

        deploy(Release.RESPONDS_500, 4);

        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(reportedFailures()).singleElement().asString().startsWith("revision 4 failed ");
        assertThat(current().getStable()).isFalse();
        assertThat(shop.deploy().getFailedRequestsList()).as("the same files again").hasSize(1);
        assertThat(explainWeb().getCommand()).isEqualTo("mure stack rollback --to 1 shop");
    }

    @Test
    void aFixDuringAnOutageIsASuccess() throws RejectedException {
        deployTwoBadReleases();

        deploy(Release.WORKS, 4);

        assertThat(reportedFailures()).isEmpty();
        assertThat(current()).matches(Revision::getStable).matches(Revision::getServedWell);
    }

    @Test
    void theNextRollbackSkipsTheReleaseThatWasSeenToFail() throws RejectedException {
        deployTwoBadReleases();

        deploy(Release.CRASHES, 4);

        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).endsWith(Release.WORKS.image(1));
    }

    @Test
    void aReleaseIsRedeemedWhenItServes() throws RejectedException {
        site.outage(true).run(600);
        deploy(Release.WORKS, 2);
        assertThat(current().getStable()).isFalse();

        site.outage(false).run(60);

        assertThat(current()).matches(Revision::getStable).returns("", Revision::getFailedRequests);
    }

    @Test
    void aPromotionOverrulesTheRecord() throws RejectedException {
        deployTwoBadReleases();
        deploy(Release.RESPONDS_500, 4);

        shop.cluster.control(RolloutControl.promote(shop.state(), site.web(), shop.cluster.now()));
        site.run(30);

        assertThat(reportedFailures()).isEmpty();
        assertThat(current().getStable()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingIsRecordedIfFailuresAreToHaveNoConsequences(boolean noJudge) throws RejectedException {
        start(Release.RESPONDS_500.image(2),
                noJudge ? policy(FailureAction.ROLLBACK).setNoJudge(true) : policy(FailureAction.CONTINUE));
        site.run(20);

        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(reportedFailures()).isEmpty();
        assertThat(current().getFailedRequests()).isEmpty();
    }

    @Test
    void errorsDoNotCountWhileATransitiveDependencyIsDown() throws RejectedException {
        deploy(Release.WORKS, 2);
        setDatabaseDown(true);
        site.run(120);
        assertThat(site.rollout().getVerdict().getSummary()).contains("when shop_db had no healthy task");
        assertThat(explainWeb()).returns("mure explain shop_db", Explanation::getCommand);

        setDatabaseDown(false);
        site.runUntil(() -> !site.rollout().hasWatch());

        assertThat(site.rollout().getVerdict().getOutcome()).isEqualTo(TrafficVerdict.Outcome.PASSED);
        assertThat(current()).matches(Revision::getStable).matches(revision -> !revision.getRejected());
    }

    @Test
    void aBadReleaseIsCaughtAfterAnOutageThatOutlastsTheUsualWatch() throws RejectedException {
        setDatabaseDown(true);
        site.run(60);
        shop.service("db", "db:1", StackScenario.replicas(0));
        deploy(Release.RESPONDS_500, 2);
        site.run(900);
        assertThat(site.rollout().hasWatch()).isTrue();

        setDatabaseDown(false);
        site.run(60);

        assertThat(shop.runningImages()).endsWith(Release.WORKS.image(1));
    }

    @Test
    void theWatchEndsIfTheDependencyStaysDown() throws RejectedException {
        deploy(Release.WORKS, 2);
        setDatabaseDown(true);

        assertThat(site.run(2_350).rollout().hasWatch()).isTrue();
        assertThat(site.run(100).rollout().hasWatch()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTaskThatFailsCountsOnlyWhileItsDependenciesAreUp(boolean databaseDown) throws RejectedException {
        start(Release.WORKS.image(2), policy(FailureAction.ROLLBACK));
        setDatabaseDown(databaseDown);
        shop.advance(1);
        Task starting = shop.state().tasksOfSlot(site.web().getId(), 1).getLast();
        shop.cluster.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(starting.getId())
                .setNodeId(starting.getNodeId())
                .setSessionId(shop.state().node(starting.getNodeId()).orElseThrow().getSession().getId())
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                        .setFailure(FailureKind.FAILURE_KIND_APPLICATION))));

        setDatabaseDown(false);
        site.runUntil(() -> !shop.isInProgress());

        assertThat(shop.runningImages()).endsWith(Release.WORKS.image(databaseDown ? 2 : 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDependencyThatIsNotMeantToRunIsNoOutage(int replicas) throws RejectedException {
        shop.service("init", "init:1", spec -> {
            spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
            return StackScenario.replicas(replicas).apply(spec);
        }).service("api", "api:1", "db", "init").deploySuccessfully().completeJob("init");

        deploy(Release.RESPONDS_500, 2);

        assertThat(shop.view().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void theAdviceSkipsADeploymentThatWasRolledBack() throws RejectedException {
        shop.service("db", "db:2").deploySuccessfully().rollBack();
        shop.service("db", "db:1").runToEnd();
        deployTwoBadReleases();

        assertThat(explainWeb().getCommand()).isEqualTo("mure stack rollback --to 1 shop");
    }
}
