package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.port;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.SubjectLookup;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Explanation;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code mure explain STACK}. */
class StackExplanationTest {

    private final StackScenario shop = new StackScenario();

    @Test
    void aHealthyStackHasNothingToExplain() throws Exception {
        shop.service("web", "web:1").deploySuccessfully();
        create(SpecSamples.redis("other", "crash:1").toBuilder());
        shop.advance(20);

        assertThat(explain("shop")).isEmpty();
        assertThatThrownBy(() -> explain("shoq")).hasMessage("no such service, stack, node or task: shoq");
    }

    @Test
    void aRunningDeploymentListsItsUnfinishedServices() throws Exception {
        shop.service("db", "hang:1").service("web", "web:1", "db").deploy();
        shop.advance(20);

        assertThat(explain("shop")).extracting(Explanation::getName, Explanation::getCause)
                .containsExactly(tuple("shop", "deployment-running"), tuple("shop_db.1", "start-slow"));
        assertThat(explain("shop").getFirst().getDetailsList())
                .containsExactly("shop_db: in progress", "shop_web: waiting");
    }

    @Test
    void explainsThatADeploymentWaitsForARunningJob() throws Exception {
        shop.service("migrate", "job:1", StackScenario.job()).deploy();
        shop.advance(2).service("migrate", "job:2", StackScenario.job()).deploy();

        assertThat(explain("shop").getFirst().getDetailsList())
                .containsExactly("shop_migrate: waiting for its run to finish");
    }

    @Test
    void aFailedFirstDeploymentIsExplainedAfterItsServicesAreGone() throws Exception {
        shop.service("web", "crash:1").deploy();
        shop.runToEnd();

        assertThat(explain("shop")).singleElement().satisfies(explanation -> {
            assertThat(explanation.getSubject()).isEqualTo(Explanation.Subject.STACK);
            assertThat(explanation.getSummary()).startsWith("was rolled back: shop_web");
            assertThat(explanation.getStep()).isEqualTo("fix shop_web, then deploy again");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "PAUSE", "ROLLBACK"})
    void aSetUpContainerIsToldTheLineThatLetsItExit(String failureAction) throws Exception {
        UpdateConfig.Builder update = UpdateConfig.newBuilder();
        if (!failureAction.equals("new")) {
            update.setFailureAction(UpdateConfig.FailureAction.valueOf(failureAction));
            shop.service("init", "init:1").deploySuccessfully();
        }
        shop.service("init", "init:2", spec -> spec.setUpdate(update)).deploy();

        assertThat(runSetUp()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).contains("ended with exit code 0", "add \"restart: on-failure\"");
        assertThat(explain("shop").getFirst().getSummary()).contains("add \"restart: on-failure\"");

        shop.service("init", "init:2", spec -> {
            spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
            return spec;
        }).deploy();

        assertThat(runSetUp()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(explain("shop")).isEmpty();
    }

    /** Runs the deployment to its end, while every task of {@code init:2} exits with 0. */
    private RolloutState runSetUp() {
        for (int second = 0; second < 600 && shop.isInProgress(); second++) {
            if (shop.advance(1).runningImages().contains("init:2")) {
                shop.completeJob("init");
            }
        }
        return shop.view().getState();
    }

    @Test
    void aRollbackRecommendsADeploymentAndIsExplainedUntilThen() throws Exception {
        UnaryOperator<ServiceSpec.Builder> rollsBack =
                spec -> spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        shop.service("web", "web:1", rollsBack).deploySuccessfully();
        shop.service("web", "crash:2", rollsBack).deploy();
        shop.runToEnd();
        assertThat(explain("shop_web")).extracting(Explanation::getCause, Explanation::getCommand)
                .containsExactly(tuple("rolled-back", "mure stack deploy -c FILE shop"));

        shop.service("web", "web:1", rollsBack).deploySuccessfully();

        assertThat(explain("shop")).isEmpty();
    }

    @Test
    void aFinishedRollbackIsANoteWhileAllTasksRun() throws Exception {
        UnaryOperator<ServiceSpec.Builder> rollsBack =
                spec -> spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        shop.service("web", "web:1", rollsBack).deploySuccessfully();
        shop.service("web", "crash:2", rollsBack).deploy();
        shop.runToEnd();

        assertThat(explain("shop")).hasSize(2).noneMatch(ProblemRule::isProblem);

        shop.cluster.nodeDown("n1").nodeDown("n2");
        assertThat(explain("shop")).filteredOn(ProblemRule::isProblem).extracting(Explanation::getCause)
                .contains("deployment-rolled-back", "rolled-back");
    }

    @Test
    void theJobThatCausedARollbackIsANoteUntilItFailsAgain() throws Exception {
        shop.service("web", "web:1").deploySuccessfully();
        shop.service("migrate", "crash:1", StackScenario.job()).deploy();
        shop.runToEnd();
        shop.advance(60);

        assertThat(explain("shop")).hasSize(2).noneMatch(ProblemRule::isProblem);

        shop.updateManually("migrate", spec -> {
            spec.getTaskBuilder().setForceUpdate(1);
            return spec;
        }).advance(60);
        assertThat(explain("shop_migrate")).anyMatch(ProblemRule::isProblem);
    }

    @Test
    void aJobThatFailedItsDeploymentRecommendsAnotherOne() throws Exception {
        shop.service("web", "web:1").deploySuccessfully();
        shop.service("migrate", "crash:1", StackScenario.job()).deploy();
        shop.runToEnd();

        assertThat(explain("shop_migrate")).extracting(Explanation::getCommand)
                .containsExactly("mure stack deploy -c FILE shop");
    }

    @Test
    void aRequestedRollbackIsExplainedOnlyWhileItIsBlocked() throws Exception {
        shop.service("web", "web:1", port(80)).deploySuccessfully();
        shop.service("web", "web:2").deploySuccessfully();
        create(port(80).apply(SpecSamples.redis("other", "other:1").toBuilder()));
        shop.rollBack();
        shop.runToEnd();

        assertThat(explain("shop")).extracting(Explanation::getCause, Explanation::getCommand)
                .containsExactly(tuple("deployment-rollback-failed", "mure stack rollback shop"));

        shop.decide(new RemoveService("other"));
        shop.rollBack();
        shop.runToEnd();

        assertThat(explain("shop")).isEmpty();
    }

    @Test
    void findsAStackDeployedByTheDockerCliByItsLabel() throws Exception {
        create(SpecSamples.redis("blog_web", "crash:1").toBuilder()
                .addAllLabels(StackLabel.withStack(List.of(), "blog")));
        shop.advance(20);

        assertThat(explain("blog")).isNotEmpty().allMatch(explanation -> explanation.getName().startsWith("blog_web."));
    }

    private void create(ServiceSpec.Builder spec) throws RejectedException {
        shop.decide(
                new CreateService(spec.getName(), spec.build(), new RequestLogin(Optional.empty()),
                        ResolvedImage.NONE));
    }

    private List<Explanation> explain(String subject) throws RejectedException {
        return SubjectLookup.find(shop.state(), subject)
                .explain(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY));
    }
}
