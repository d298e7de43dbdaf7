package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.v1.Action;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Share;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests failing domains from the request counts to what a user is told, with the real planners. */
class FailingRevisionsTest {

    private final Scenario web = Scenario.nodes(2).create("v1", 2).domain().settleFor(10_000);

    private static RequestsCounted counted(long revision, long errors, long requests) {
        return RequestsCounted.newBuilder().addRevisions(RevisionRequests.newBuilder().setServiceId("web")
                .setRevision(revision)
                .setLastMinute(RequestCounts.newBuilder().setRequests(requests).setErrors(errors))).build();
    }

    private void poll(RequestsCounted... responses) {
        FailingRevisions.update(web.state(), List.of(responses), web.now()).stream().map(Mutation::toBuilder)
                .forEach(web::commit);
    }

    private List<Explanation> explanations() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all();
    }

    private List<String> waits() {
        return new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout()).getWaitingForList();
    }

    private void updateByShare(int waitSeconds) {
        web.updatePolicy(policy -> policy.addShares(Share.newBuilder().setPercent(10))
                .setCanaryWait(Durations.fromSeconds(waitSeconds))).update("v2").settleFor(20_000);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false", "2, 2, false", "3, 5, true", "4, 12, false", "5, 25, true", "5, 26, false",
        "1500, 10000, false", "3300, 10000, true"})
    void reportsARevisionThatFailsManyRequests(long errors, long requests, boolean reported) {
        poll(counted(1, errors, requests));

        assertThat(explanations()).hasSize(reported ? 1 : 0);
    }

    @Test
    void sumsTheNodesAndWritesOnlyOnce() {
        poll(counted(1, 2, 2), counted(1, 2, 3));

        assertThat(explanations()).singleElement()
                .returns("domain-failing", Explanation::getCause)
                .returns("web.test is failing: revision 1 failed 4 of 5 requests in a minute", Explanation::getSummary)
                .returns(Urgency.URGENCY_BROKEN, Explanation::getUrgency)
                .returns("mure service logs --tail 50 web", Explanation::getCommand)
                .returns(true, Explanation::hasSince);
        assertThat(FailingRevisions.update(web.state(), List.of(counted(1, 80, 90)), web.now())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0, true", "15, 100, true", "9, 100, false", "0, 1, false"})
    void theReportEndsOnlyWhenRequestsSucceed(long errors, long requests, boolean reported) {
        poll(counted(1, 9, 9));

        poll(counted(1, errors, requests));

        assertThat(explanations()).hasSize(reported ? 1 : 0);
    }

    @Test
    void theReportEndsWithTheRevisionsTasks() {
        web.update("v2").settleFor(30_000);
        poll(counted(2, 5, 9));
        assertThat(explanations().getFirst().getStep()).endsWith("'mure service rollback --to 1 web'");
        poll(counted(2, 9, 9));
        assertThat(explanations().getFirst().getCommand()).isEqualTo("mure service rollback --to 1 web");

        web.rollback().settleFor(30_000);
        assertThat(explanations()).as("before the next poll").isEmpty();
        poll(counted(2, 9, 9));
        assertThat(web.state().revisionsOf("web")).noneMatch(Revision::hasFailing);

        poll(counted(1, 9, 9));
        assertThat(explanations().getFirst().getStep()).doesNotContain("rollback");
        web.scale(0).settleFor(30_000);
        assertThat(explanations()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 600})
    void suggestsToPromoteAHotfix(int waitSeconds) {
        poll(counted(1, 9, 9));
        updateByShare(waitSeconds);

        assertThat(waits()).last().isEqualTo(
                "revision 1 is failing; if revision 2 fixes that, 'mure rollout promote web' skips the stages");
        assertThat(explanations().getFirst()).returns("mure rollout promote web", Explanation::getCommand)
                .returns(Action.Kind.PROMOTE, explanation -> explanation.getAction().getKind());

        web.control(RolloutControl.promote(web.state(), web.service(), web.now())).settleFor(30_000);
        assertThat(web.countRunning("v2")).isEqualTo(2);
        assertThat(explanations()).isEmpty();
    }

    @Test
    void suggestsNoPromotionInASharedOutage() {
        updateByShare(600);

        poll(counted(1, 90, 90), counted(2, 9, 9));

        assertThat(waits()).singleElement().asString().doesNotContain("promote");
        assertThat(explanations()).singleElement().extracting(Explanation::getCommand).asString().contains("logs");
    }
}
