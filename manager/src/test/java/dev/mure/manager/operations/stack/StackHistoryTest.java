package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FileKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackDeploymentView;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the history of a stack's deployments, and the rollbacks that use it. */
class StackHistoryTest extends DeployerFixture {

    private void deploy(int... releases) throws RejectedException {
        for (int release : releases) {
            shop.service("web", "web:" + release).deploySuccessfully();
        }
    }

    private List<StackDeploymentView> views() throws RejectedException {
        return new StackViews(shop.state(), shop.cluster.now()).history("shop").getDeploymentsList();
    }

    private List<String> history() throws RejectedException {
        return views().stream().map(view -> view.getDeployment().getNumber() + " " + view.getDeployment().getOutcome()
                + (view.getCurrent() ? " current" : "")).toList();
    }

    private void returnTo(long deployment) throws RejectedException {
        shop.rollBackTo(deployment);
        assertThat(shop.runToEnd()).as(shop.view().getMessage())
                .isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    private void assertRefused(long deployment, String message) {
        long index = shop.state().index();
        assertThatThrownBy(() -> shop.rollBackTo(deployment)).hasMessageContaining(message);
        assertThat(shop.state().index()).isEqualTo(index);
    }

    @Test
    void recordsEachDeploymentWithItsOutcome() throws RejectedException {
        deploy(1, 1, 2);
        shop.service("web", "crash:3").deploy();
        shop.runToEnd();
        shop.service("web", "hang:4").deploy();
        shop.service("web", "web:5");
        shop.decide(new DeployStack(request().setMessage("Fix it").build(), Map.of(), shop::nextId, "admin bob"));

        assertThat(history())
                .containsExactly("5 IN_PROGRESS", "4 SUPERSEDED", "3 FAILED", "2 COMPLETED current", "1 COMPLETED");
        assertThat(views().getFirst().getDeployment()).returns("admin bob", StackDeployment::getAuthor)
                .returns("Fix it", StackDeployment::getMessage).matches(StackDeployment::hasStartedAt);
        assertThat(views()).allMatch(view -> view.getDeployment().getServicesCount() == 0);

        shop.runToEnd();
        shop.rollBack();
        shop.runToEnd();
        assertThat(history()).startsWith("5 ROLLED_BACK", "4 SUPERSEDED", "3 FAILED", "2 COMPLETED current");
    }

    @Test
    void listsWhatEachCompletedDeploymentChanged() throws RejectedException {
        shop.service("web", "web:1", replicas(0)).service("db", "db:1").deploySuccessfully();
        shop.service("web", "web:2", replicas(2)).service("worker", "worker:1").deploySuccessfully();
        shop.service("web", "crash:3", replicas(2)).deploy();
        shop.runToEnd();
        shop.service("web", "web:2", replicas(2)).without("worker").deploy(true);
        shop.runToEnd();

        assertThat(views()).map(view -> String.join("; ", view.getChangesList())).containsExactly(
                "shop_worker: removed", "", "shop_web: image web:1 -> web:2, replicas 0 -> 2; shop_worker: added",
                "shop_db: added; shop_web: added");
    }

    @Test
    void returnsAcrossSeveralDeploymentsAndForwardAgain() throws RejectedException {
        shop.service("web", "web:1", replicas(2)).config("conf", "one", "web").deploySuccessfully();
        shop.service("web", "web:2", replicas(1)).config("conf", "two", "web").deploySuccessfully();
        shop.service("web", "web:3", replicas(1)).config("conf", "three", "web").service("worker", "worker:1")
                .deploySuccessfully();
        shop.without("worker").deploy(true);
        shop.runToEnd();
        shop.service("cache", "cache:1").deploySuccessfully();

        returnTo(1);
        assertThat(shop.runningImages()).isEqualTo("web=web:1,web:1");
        assertThat(shop.configContent("conf")).isEqualTo("one");
        assertThat(history()).endsWith("2 ROLLED_BACK", "1 COMPLETED current");
        assertThat(shop.rollBackTo(1).getUnchanged()).isTrue();
        assertRefused(3, "service shop_worker was removed since");

        returnTo(2);
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
        assertThat(shop.configContent("conf")).isEqualTo("two");
        assertThat(history()).endsWith("3 ROLLED_BACK", "2 COMPLETED current", "1 COMPLETED");
        assertThatThrownBy(shop::rollBack).hasMessageContaining("'mure stack rollback --to 1 shop'");
    }

    @Test
    void abortsADeploymentInProgress() throws RejectedException {
        deploy(1, 2);
        shop.service("web", "hang:3").service("worker", "worker:1").deploy();
        shop.advance(2);

        returnTo(1);

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(history()).containsExactly("3 ROLLED_BACK", "2 ROLLED_BACK", "1 COMPLETED current");
    }

    @Test
    void namesTheJobsThatHaveRunSinceAndRunsNone() throws RejectedException {
        for (int release = 1; release <= 3; release++) {
            shop.service("migrate", "migrate:" + Math.min(release, 2), job())
                    .service("web", "web:" + release, "migrate")
                    .deploy();
            shop.advance(2).completeJob("migrate").runToEnd();
        }
        Collection<Task> runs = shop.state().tasksOfService(shop.storedService("migrate").getId());

        assertThat(shop.rollBack()).returns(2L, RollBackStackResponse::getToDeployment)
                .returns(List.of(), RollBackStackResponse::getJobsList);
        shop.runToEnd();
        assertThat(shop.rollBackTo(1).getJobsList()).containsExactly("shop_migrate");
        shop.runToEnd();

        assertThat(shop.spec("migrate").getTask().getContainer().getImage()).isEqualTo("migrate:1");
        assertThat(shop.state().tasksOfService(shop.storedService("migrate").getId())).hasSameElementsAs(runs);
    }

    @Test
    void aRollbackAfterAnAutomaticOneChangesNothingForAnHour() throws RejectedException {
        deploy(1, 2);
        shop.service("web", "crash:3").deploy();
        shop.runToEnd();
        long index = shop.state().index();

        assertThat(shop.rollBack()).matches(RollBackStackResponse::getUnchanged).returns(1L,
                RollBackStackResponse::getEarlierDeployment);
        assertThat(shop.state().index()).isEqualTo(index);
        assertThat(shop.view().getCanRollBack()).isFalse();

        shop.cluster.advance(Duration.ofHours(1).toMillis());
        assertThat(shop.rollBack().getUnchanged()).isFalse();
        shop.runToEnd();
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
    }

    @Test
    void keepsTenDeploymentsWithTheirRevisions() throws RejectedException {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));
        deploy(IntStream.rangeClosed(1, 11).toArray());
        shop.updateManually("web", container(container -> container.addEnv("BY=hand"))).advance(10);

        assertThat(history()).hasSize(10).endsWith("2 COMPLETED");
        assertRefused(1, "has no deployment 1: 'mure stack history shop' lists them");
        returnTo(2);
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
    }

    @Test
    void prunesAnOldRevisionWhenItsDeploymentLeavesTheHistory() throws RejectedException {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));
        deploy(IntStream.rangeClosed(1, 11).toArray());
        shop.updateManually("web", container(container -> container.addEnv("BY=hand"))).advance(10);
        String web = shop.storedService("web").getId();
        assertThat(shop.state().revision(web, 2)).isPresent();

        shop.service("worker", "worker:1").deploySuccessfully();

        assertThat(shop.state().revision(web, 2)).isEmpty();
    }

    @Test
    void refusesADeploymentWhoseRevisionAnOlderReleaseHasPruned() throws RejectedException {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));
        deploy(1, 2, 3);
        Mutation.Builder prune = Mutation.newBuilder();
        prune.getRemoveRevisionBuilder().setServiceId(shop.storedService("web").getId()).setNumber(1);
        shop.cluster.commit(prune);

        assertRefused(1, "cannot return to deployment 1: revision 1 of shop_web is no longer retained");
    }

    @Test
    void failedDeploymentsDoNotPushOutTheOneInEffectOrItsFallback() throws RejectedException {
        deploy(1, 2, 3);
        for (int release = 4; release <= 14; release++) {
            shop.service("web", "web:3").service("worker", "crash:" + release).deploy();
            assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        }

        assertThat(history()).hasSize(10).endsWith("7 FAILED", "3 COMPLETED current", "2 COMPLETED");
        returnTo(2);
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
    }

    @Test
    void updatesOfAConfigDoNotPushOutTheRevisionOfTheDeploymentInEffect() throws RejectedException {
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));
        shop.config("conf", "first", "web").deploySuccessfully();
        for (int update = 1; update <= 12; update++) {
            shop.decide(FileDecisions.update(shop.nextId(), FileKind.FILE_KIND_CONFIG, "shop_conf",
                    ByteString.copyFromUtf8("update " + update)));
            shop.advance(10);
        }
        shop.service("web", "web:2").config("conf", "second", "web").deploySuccessfully();

        returnTo(1);

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(shop.configContent("conf")).isEqualTo("update 12");
    }

    @Test
    void refusesBeforeAnyChangeIfAConfigWasRemovedOrAPortIsTaken() throws RejectedException {
        shop.config("conf", "one", "web").deploySuccessfully();
        shop.service("web", "web:2", port(8080)).deploySuccessfully();
        shop.service("web", "web:3").deploySuccessfully();
        shop.decide(FileDecisions.remove(FileKind.FILE_KIND_CONFIG, "shop_conf"));
        shop.createStandalone("other", "other:1", port(8080));

        assertRefused(1, "config shop_conf was removed");
        assertRefused(2, "8080");
    }

    @Test
    void dropsTheOldestSettingsBeyondItsSize() throws RejectedException {
        for (int release = 1; release <= 6; release++) {
            shop.service("web", "web:" + release, spec -> {
                IntStream.range(0, 10)
                        .forEach(i -> spec.addLabelsBuilder().setKey("k" + i).setValue("x".repeat(3_000)));
                return spec;
            }).deploySuccessfully();
        }

        assertThat(views()).map(StackDeploymentView::getUnavailable).containsExactly("", "", "", "",
                "its settings are no longer retained", "its settings are no longer retained");
    }

    @Test
    void startsWithWhatAnOlderReleaseHasDeployed() throws RejectedException {
        deploy(1);
        NamedObject.Builder stack = shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow().toBuilder();
        stack.getStackBuilder().clearHistory();
        shop.cluster.put(stack.build());
        deploy(2, 3);

        returnTo(1);

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
    }

    @Test
    void aDeployerReturnsOnlyWithinItsAllowList() throws RejectedException {
        shop.service("web", "web:1", mount(Mount.Type.BIND, "/etc", 1)).deploySuccessfully();
        deploy(2, 3, 4);

        assertDenied(() -> shop.decide(new RollBackStack("shop", 1, shop::nextId, "deployer ci", Optional.of(SCOPE))),
                "task.container.mounts", ONCE);
        shop.decide(new RollBackStack("shop", 2, shop::nextId, "deployer ci", Optional.of(SCOPE)));

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
    }

    @Test
    void aServiceSkipsItsBadReleaseIfTheLastGoodDeploymentIsUnavailable() throws RejectedException {
        shop.service("worker", "worker:1").deploySuccessfully();
        shop.without("worker").decide(new RemoveService(shop.storedService("worker").getId()));
        deployBadRelease();

        shop.service("web", "crash:3").deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
    }

    @Test
    void aDeployerSkipsABadReleaseWithoutUndoingWhatAnAdminDeployedWithIt() throws RejectedException {
        deploy(1);
        shop.service("worker", "worker:1");
        deployBadRelease();
        shop.service("web", "web:3");
        deployFromCi();

        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:1 worker=worker:1");
    }

    @Test
    void aDeployerCannotReplaceACompletedDeploymentWithABadRelease() throws RejectedException {
        deployBadReleaseThatRemovesAMount();
        deploy(3);

        assertDenied(this::rollBackFromCi, "bad release", "ask an admin to run 'mure stack rollback shop'");

        shop.rollBack();
        shop.runToEnd();
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
    }

    @Test
    void aDeployerCannotSkipABadReleaseToARepositoryThatAnAdminHasLeft() throws RejectedException {
        deployBadReleaseFromAnotherRepository();
        shop.service("web", "web:3");
        deployFromCi();

        assertDenied(this::rollBackFromCi, "bad release");
    }

    @Test
    void theRollbackAfterALateVerdictStaysWithinTheDeployersScope() throws RejectedException {
        deployBadReleaseFromAnotherRepository();
        shop.service("web", "web:3");
        deployFromCi();
        NamedObject stack = shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow();
        StackRollout judgedBad = stack.getStack().getRollout().toBuilder().setFailedService("shop_web").build();

        StackRollout rollback = new StackRollbacks(shop.state(), stack).undoing(judgedBad, Optional.of(SCOPE));

        assertThat(rollback.getSteps(0).getBefore()).isEqualTo(judgedBad.getSteps(0).getBefore());
        assertDenied(() -> new DeployPolicy(shop.state(), SCOPE).checkRollback(rollback), "bad release");
    }

    @Test
    void aDeployersFailedDeploymentWaitsForAnAdminInsteadOfRestoringABadRelease() throws RejectedException {
        deployBadReleaseFromAnotherRepository();
        push("crash:3", '3', "shop");
        shop.service("web", "crash:3", pushed('3'));

        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);
        assertThat(shop.view().getMessage()).endsWith("ask an admin to run 'mure stack rollback shop'");
        assertThat(shop.spec("web").getTask().getContainer().getImage()).isEqualTo("crash:3");
        assertDenied(this::rollBackFromCi, "bad release");

        shop.rollBack();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=old:1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"hang:3", "crash:3"})
    void aDeployerThatMayNotRollBackCanDeployAFix(String image) throws RejectedException {
        deployBadReleaseFromAnotherRepository();
        push(image, '3', "shop");
        shop.service("web", image, pushed('3'));
        deployFromCi(request());
        shop.advance(10);
        assertDenied(this::rollBackFromCi, "bad release");

        push("web:4", '4', "shop");
        shop.service("web", "web:4", pushed('4'));

        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void skippingABadDeploymentReturnsToAGoodUpdateByHand() throws RejectedException {
        shop.service("worker", "worker:1").deploySuccessfully();
        shop.updateManually("web", container(container -> container.setImage("web:hotfix"))).advance(30);
        shop.service("worker", "worker:2");
        deployBadRelease();
        shop.service("web", "crash:3").deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:hotfix worker=worker:1");
    }

    @Test
    void aServiceThatWasScaledToZeroSkipsItsBadRelease() throws RejectedException {
        shop.service("worker", "worker:1").deploySuccessfully();
        shop.without("worker").decide(new RemoveService(shop.storedService("worker").getId()));
        deployBadRelease();
        shop.updateManually("web", replicas(0)).advance(10);
        shop.service("web", "crash:3", replicas(1)).deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("web").getTask().getContainer().getImage()).isEqualTo("web:1");
    }

    @Test
    void aDeployerCannotGetAMountBackThroughTheRollbackOfItsOwnUpdate() throws RejectedException {
        deployBadReleaseThatRemovesAMount();
        shop.service("web", "web:3");

        assertDenied(this::deployFromCi, "task.container.mounts", ONCE);
    }

    @Test
    void skippingABadDeploymentKeepsAnUpgradeByHandFromBeforeIt() throws RejectedException {
        shop.service("db", "db:16").deploySuccessfully();
        shop.updateManually("db", container(container -> container.setImage("db:17"))).advance(30);
        shop.service("db", "db:17");
        deployBadRelease();
        deploy(3);
        shop.rollBack();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("db=db:17 web=web:1");
    }

    @Test
    void theLastGoodReleaseMayBeNewerThanTheBadOne() throws RejectedException {
        deploy(1, 2, 3);
        returnTo(1);
        failCurrentRelease();
        shop.service("web", "crash:4").deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
    }

    private void deployBadReleaseFromAnotherRepository() throws RejectedException {
        shop.service("web", "old:1").deploySuccessfully();
        deployBadRelease();
    }

    private void deployBadReleaseThatRemovesAMount() throws RejectedException {
        shop.service("web", "web:1", mount(Mount.Type.BIND, "/etc", 1)).deploySuccessfully();
        deployBadRelease();
    }

    private void deployBadRelease() throws RejectedException {
        deploy(2);
        failCurrentRelease();
    }

    private void failCurrentRelease() throws RejectedException {
        shop.advance(30);
        shop.cluster.commit(Mutation.newBuilder().setPutRevision(shop.state().currentRevision(shop.storedService("web"))
                .orElseThrow().toBuilder().setFailedRequests("revision 2 failed 9 of 9 requests")));
    }

    @Test
    void returningToTheTargetOfAPausedRollbackIsNoSuccess() throws RejectedException {
        deploy(1, 2);
        shop.rollBack();
        shop.advance(1);
        shop.state().tasks().stream().filter(TaskStates::isRunning).toList()
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);

        returnTo(1);

        assertThat(shop.state().rollout(shop.storedService("web").getId())).map(Rollout::getState)
                .contains(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void restoresAConfigThatNoTaskMounts() throws RejectedException {
        for (String content : List.of("one", "two", "three")) {
            shop.config("conf", content, "web").service("web", "web:" + content).deploySuccessfully();
        }

        returnTo(1);

        assertThat(shop.configContent("conf")).isEqualTo("one");
    }

    @Test
    void followsAServiceThatARollbackHasCreatedAgain() throws RejectedException {
        shop.service("worker", "worker:1").deploySuccessfully();
        shop.without("worker").deploy(true);
        shop.runToEnd();
        shop.rollBack();
        shop.runToEnd();
        shop.service("worker", "worker:2").deploySuccessfully();

        returnTo(1);

        assertThat(shop.runningImages()).isEqualTo("web=web:1 worker=worker:1");
    }

    @Test
    void keepsAJobThatWasRemovedAndDeployedAgain() throws RejectedException {
        for (int release = 1; release <= 2; release++) {
            shop.service("migrate", "migrate:1", job()).service("web", "web:" + release).deploy();
            shop.advance(2).completeJob("migrate").runToEnd();
            if (release == 1) {
                shop.decide(new RemoveService(shop.storedService("migrate").getId()));
                shop.advance(2);
            }
        }

        returnTo(1);

        assertThat(shop.runningImages()).isEqualTo("migrate= web=web:1");
    }

    @Test
    void aDeployerCannotReturnToOtherDependencies() throws RejectedException {
        shop.service("db", "db:1").deploySuccessfully();
        shop.service("web", "web:2", "db").deploySuccessfully();

        assertDenied(() -> shop.decide(new RollBackStack("shop", 1, shop::nextId, "deployer ci", Optional.of(SCOPE))),
                "depends_on", ONCE);
    }

    @Test
    void aFailedDeploymentKeepsItsImagesAndItsCause() throws RejectedException {
        shop.service("db", "db:1").deploySuccessfully();
        shop.service("web", "crash:2").deploy();
        shop.runToEnd();
        String cause = shop.view().getMessage();
        deploy(3);

        assertThat(cause).startsWith("shop_web.1 on ");
        assertThat(views()).map(view -> view.getDeployment().getImagesList() + view.getDeployment().getError())
                .containsExactly("[]", "[crash:2]" + cause, "[]");
    }
}
