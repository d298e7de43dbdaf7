package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.operations.object.UpdateFile;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.FileKind;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import dev.mure.v1.UpdatedService;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests deployments and rollbacks before and after the update of a secret or config. */
class RotationsTest extends DeployerFixture {

    private static ServiceSpec.Builder withSecret(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addSecretsBuilder().setSecretName("pw");
        return spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
    }

    @BeforeEach
    void createSecret() throws RejectedException {
        shop.decide(FileDecisions.create(shop.nextId(), FileKind.FILE_KIND_SECRET, "pw", ByteString.copyFromUtf8("old"),
                false));
    }

    private UpdateFileResponse update(FileKind kind, String name, String content) throws RejectedException {
        return shop.decide(new UpdateFile(shop.nextId(), UpdateFileRequest.newBuilder().setKind(kind).setFile(name)
                .setData(ByteString.copyFromUtf8(content)).build()));
    }

    private UpdateFileResponse rotate() throws RejectedException {
        return update(FileKind.FILE_KIND_SECRET, "pw", "new");
    }

    private String content(String service) {
        return UpdateFile.version(FileReference.in(shop.spec(service).getTask()).findFirst().orElseThrow()
                .in(shop.state()).orElseThrow()).getData().toStringUtf8();
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all();
    }

    private void crashNewTasks() {
        shop.advance(1);
        shop.state().tasks().stream().filter(TaskStates::isRunning).toList()
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
        shop.advance(20);
    }

    private static ServiceSpec.Builder pausing(ServiceSpec.Builder spec) {
        return withSecret(spec).clearUpdate();
    }

    private void rollBackKeepingContent(String service) throws RejectedException {
        assertThat(shop
                .decide(new RollbackService(
                        RollbackServiceRequest.newBuilder().setService(service).setKeepContent(true).build()))
                .getWarningsList()).isEmpty();
        shop.advance(20);
    }

    private void deployTwoReleasesAndRotate() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::withSecret).deploySuccessfully();
        shop.service("web", "web:2", RotationsTest::withSecret).deploySuccessfully();
        rotate();
        shop.advance(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStackRollbackKeepsTheRotatedContent(boolean fromCi) throws RejectedException {
        deployTwoReleasesAndRotate();
        assertThat(shop.view().getRollbackTargetsList())
                .containsExactly("shop_web: revision 1 (web:1), with the newer content of secret pw");

        if (fromCi) {
            rollBackFromCi();
        } else {
            shop.rollBack();
        }

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("new");
        assertThat(shop.state().revisionsOf(shop.storedService("web").getId())).map(Revision::getRejected)
                .containsExactly(false, true, true, false);
        assertThat(explain()).isEmpty();
    }

    @Test
    void aStackRollbackUndoesTheDeploymentsContentButNotALaterUpdate() throws RejectedException {
        shop.config("conf", "one", "web").deploySuccessfully();
        shop.service("web", "web:2").config("conf", "two", "web").deploySuccessfully();
        update(FileKind.FILE_KIND_CONFIG, "shop_conf", "updated");
        shop.advance(10).service("web", "web:3").config("conf", "three", "web").deploySuccessfully();

        for (String image : List.of("web=web:2", "web=web:1")) {
            shop.rollBack();
            shop.runToEnd();
            assertThat(shop.runningImages()).isEqualTo(image);
            assertThat(content("web")).isEqualTo("updated").isEqualTo(shop.configContent("conf"));
        }
    }

    @Test
    void anAutomaticRollbackKeepsContentThatWasRotatedDuringTheUpdate() throws RejectedException {
        shop.createStandalone("api", "api:1", RotationsTest::withSecret).advance(10);
        shop.updateManually("api", container(container -> container.setImage("hang:2"))).advance(2);
        rotate();

        shop.advance(320);

        assertThat(shop.runningImages()).isEqualTo("api=api:1");
        assertThat(content("api")).isEqualTo("new");
    }

    @Test
    void aRotationThatFailsReturnsToTheOldContentAndSoDoesTheNextDeployment() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::withSecret).deploySuccessfully();
        rotate();
        crashNewTasks();
        assertThat(content("web")).isEqualTo("old");

        shop.service("web", "crash:2", RotationsTest::withSecret).deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(content("web")).isEqualTo("old");
    }

    private RollbackServiceResponse rollBackWeb(long toRevision) throws RejectedException {
        RollbackServiceResponse response = shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop_web").setToRevision(toRevision).build()));
        shop.advance(10);
        return response;
    }

    @Test
    void aServiceRollbackToAnotherReleaseKeepsTheRotatedContentAndCanBeUndone() throws RejectedException {
        deployTwoReleasesAndRotate();

        assertThat(rollBackWeb(1).getWarningsList())
                .containsExactly("revision 1 returns as revision 4, which keeps the updated content of secret pw");

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("new");
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("changed-by-hand");

        assertThat(rollBackWeb(0).getUndoesRollback()).isTrue();
        assertThat(shop.runningImages()).isEqualTo("web=web:2");
        assertThat(content("web")).isEqualTo("new");
    }

    @Test
    void repeatedRollbacksFromAFailedReleaseNeverBringTheOldContentBack() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::pausing).deploySuccessfully();
        shop.service("web", "web:2", RotationsTest::pausing).deploySuccessfully();
        shop.updateManually("web", container(container -> container.setImage("crash:3"))).advance(20);
        rotate();
        shop.advance(20);

        for (String image : List.of("web=web:2", "web=web:1")) {
            rollBackWeb(0);
            assertThat(shop.runningImages()).isEqualTo(image);
            assertThat(content("web")).isEqualTo("new");
        }
    }

    @Test
    void undoingARotationFirstLeadsToTheOldReleaseWithTheOldContent() throws RejectedException {
        deployTwoReleasesAndRotate();

        rollBackWeb(2);
        rollBackWeb(1);

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("old");
    }

    @Test
    void undoingARotationWarnsOfOldContentAndExplainReportsIt() throws RejectedException {
        deployTwoReleasesAndRotate();

        RollbackServiceResponse response = rollBackWeb(0);

        assertThat(shop.runningImages()).isEqualTo("web=web:2");
        assertThat(content("web")).isEqualTo("old");
        assertThat(response.getWarningsList()).singleElement().asString()
                .startsWith("revision 2 brings back the old content of secret pw");
        assertThat(explain()).map(Explanation::getCause, Explanation::getUrgency, Explanation::getCommand)
                .containsExactly(tuple("file-outdated", Urgency.URGENCY_WAITS, "mure secret update pw FILE"));
        rotate();
        shop.advance(10);
        assertThat(explain()).isEmpty();
    }

    @Test
    void aRotationRunsNoJobOfAStackAndKeepsTheMessage() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::withSecret).service("migrate", "migrate:1",
                spec -> job().apply(container(container -> container.addSecretsBuilder().setSecretName("pw"))
                        .apply(spec)));
        shop.decide(new DeployStack(request().setMessage("First").build(), Map.of(), shop::nextId, "admin alice"));
        shop.advance(2).completeJob("migrate").runToEnd();

        UpdateFileResponse response = rotate();
        shop.advance(10);

        assertThat(response.getJobsList()).map(UpdatedService::getName).containsExactly("shop_migrate");
        assertThat(response.getServicesList()).map(UpdatedService::getName).containsExactly("shop_web");
        assertThat(content("migrate")).isEqualTo("new");
        assertThat(shop.state().tasksOfService(shop.storedService("migrate").getId())).hasSize(1);
        assertThat(shop.state().currentRevision(shop.storedService("web"))).map(Revision::getMessage).contains("First");
        assertThat(shop.deploy().getRolloutIndex()).as("a deployment of the same files").isZero();
    }

    @Test
    void aDeploymentFromCiThatWaitsDuringARotationGetsTheNewContent() throws RejectedException {
        shop.service("migrate", "migrate:1", job()).service("web", "web:1", RotationsTest::withSecret, "migrate")
                .deploy();
        shop.advance(2).completeJob("migrate").runToEnd();
        shop.service("migrate", "migrate:2", job()).service("web", "web:2", RotationsTest::withSecret, "migrate");
        deployFromCi(request());
        rotate();

        shop.advance(10).completeJob("migrate");

        assertThat(shop.runToEnd()).as(shop.view().getMessage()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).endsWith("web=web:2");
        assertThat(content("web")).isEqualTo("new");
    }

    @Test
    void returningToADeploymentRestoresTheContentThatWasUpdatedInItsTime() throws RejectedException {
        shop.config("conf", "one", "web").deploySuccessfully();
        update(FileKind.FILE_KIND_CONFIG, "shop_conf", "updated");
        shop.advance(10).config("conf", "bad", "web").deploySuccessfully();

        shop.rollBackTo(1);
        shop.runToEnd();

        assertThat(content("web")).isEqualTo("updated").isEqualTo(shop.configContent("conf"));
    }

    @Test
    void adviceAfterAPausedUpdateAndARotationKeepsTheNewContent() throws RejectedException {
        shop.createStandalone("api", "api:1", RotationsTest::pausing).advance(10);
        shop.updateManually("api", container(container -> container.setImage("crash:2"))).advance(20);
        rotate();
        shop.advance(20);

        Explanation advice = explain().getFirst();
        assertThat(advice.getCommand()).isEqualTo("mure service rollback shop_api");
        shop.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService(advice.getAction().getTarget()).build()));
        shop.advance(20);

        assertThat(shop.runningImages()).isEqualTo("api=api:1");
        assertThat(content("api")).isEqualTo("new");
        assertThat(explain()).isEmpty();
    }

    @Test
    void keepingContentSkipsTheRevisionFromBeforeTheRotation() throws RejectedException {
        deployTwoReleasesAndRotate();

        rollBackKeepingContent("shop_web");

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("new");
    }

    @Test
    void adviceForAPausedRotationIsOtherContent() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::pausing).deploySuccessfully();
        shop.service("web", "web:2", RotationsTest::pausing).deploySuccessfully();
        rotate();
        crashNewTasks();

        assertThat(explain().getFirst().getCommand()).isEqualTo("mure secret update pw FILE");
        assertThat(explain().getFirst().getStep()).endsWith("'mure rollout abort shop_web'");
    }

    @Test
    void contentThatWasRolledBackIsReportedUntilItWorks() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::withSecret).deploySuccessfully();
        rotate();
        crashNewTasks();
        assertThat(explain()).map(Explanation::getCause, Explanation::getCommand).containsExactly(
                tuple("file-outdated", "mure secret update pw FILE"),
                tuple("rolled-back", "mure secret update pw FILE"));

        assertThat(shop.service("web", "crash:2", RotationsTest::pausing).deploy().getWarningsList())
                .contains(
                        "service shop_web: gets the current content of secret pw, which was rolled back: if it is wrong,"
                                + " run 'mure secret update pw FILE' first");
        shop.runToEnd();
        assertThat(content("web")).isEqualTo("old");
        assertThat(shop.view().getMessage()).endsWith("; the new content of secret pw is rolled back too");

        shop.service("web", "web:3", RotationsTest::withSecret).deploy();
        assertThat(explain()).map(Explanation::getCause).contains("file-outdated");
        shop.runToEnd();
        assertThat(content("web")).isEqualTo("new");
        assertThat(explain()).isEmpty();
        assertThat(shop.view().getRollbackTargetsList())
                .containsExactly("shop_web: revision 1 (web:1), with the previous content of secret pw");
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash:2", "migrate:1"})
    void aJobLosesTheContentOfADeploymentThatIsRolledBack(String image) throws RejectedException {
        shop.service("migrate", "migrate:1", job()).config("conf", "right", "migrate").deploy();
        shop.advance(2).completeJob("migrate").runToEnd();
        shop.service("migrate", image, spec -> container(c -> c.addEnv("RUN=2")).apply(job().apply(spec)))
                .config("conf", "wrong", "migrate").service("web", "crash:2", "migrate").deploy();

        assertThat(shop.advance(2).completeJob("migrate").runToEnd())
                .isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(content("migrate")).isEqualTo("right");
        assertThat(shop.advance(60).state().tasksOfService(shop.storedService("migrate").getId())).isNotEmpty()
                .noneMatch(task -> task.getRevision() == shop.storedService("migrate").getRevision());
    }

    @Test
    void returningAcrossAnUpdateAndALaterDeploymentKeepsTheUpdatesContent() throws RejectedException {
        shop.config("conf", "one", "web").deploySuccessfully();
        shop.service("web", "web:2").config("conf", "two", "web").deploySuccessfully();
        update(FileKind.FILE_KIND_CONFIG, "shop_conf", "updated");
        shop.advance(10).service("web", "web:3").config("conf", "three", "web").deploySuccessfully();

        shop.rollBackTo(1);
        shop.runToEnd();

        assertThat(content("web")).isEqualTo("updated").isEqualTo(shop.configContent("conf"));
    }

    @Test
    void aStackRollbackSkipsAManualUpdateThatHasFailed() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::pausing).deploySuccessfully();
        shop.updateManually("web", container(container -> container.setImage("crash:2"))).advance(20);
        rotate();

        shop.service("web", "crash:3", RotationsTest::pausing).deploy();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("new");
    }

    @Test
    void aReleaseThatHasJustReturnedWithNewContentIsTheLastGoodOne() throws RejectedException {
        shop.service("web", "web:1", RotationsTest::withSecret).deploySuccessfully();
        shop.service("web", "web:2", RotationsTest::withSecret).deploySuccessfully();
        shop.service("web", "web:3", RotationsTest::withSecret).deploySuccessfully();
        rotate();
        shop.advance(10).rollBackTo(1);

        shop.updateManually("web", container(container -> container.setImage("crash:4"))).advance(30);

        assertThat(shop.runningImages()).isEqualTo("web=web:1");
        assertThat(content("web")).isEqualTo("new");
    }
}
