package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.planning.images.ImageUsage;
import dev.mure.manager.planning.images.ImageUsers;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.FileVersion;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageView.Usage;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a stack's rollback restores the images of its jobs, and the names of pushed images. */
class StackImageRollbackTest {

    private static final String FIRST = "sha256:" + "1".repeat(64);
    private static final String SECOND = "sha256:" + "2".repeat(64);
    private static final String THIRD = "sha256:" + "3".repeat(64);

    private final StackScenario shop = new StackScenario();

    /** The CLI repeats the image in a label. */
    private StackScenario defineRelease(int release) {
        Label.Builder label = Label.newBuilder().setKey("com.docker.stack.image").setValue("job:" + release);
        return shop.service("migrate", "job:" + release, spec -> job().apply(spec).addLabels(label))
                .service("web", "web:" + release, "migrate");
    }

    private void deployRelease(int release) throws RejectedException {
        defineRelease(release).deploy();
        assertThat(shop.advance(2).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    private void rollBack() throws RejectedException {
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    private String imageOfJob() {
        return shop.spec("migrate").getTask().getContainer().getImage();
    }

    @Test
    void aFinishedJobGetsItsImageBackWithoutRunning() throws Exception {
        deployRelease(1);
        deployRelease(2);
        deployRelease(3);

        rollBack();
        assertThat(imageOfJob()).isEqualTo("job:2");
        rollBack();
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(1));

        assertThat(imageOfJob()).isEqualTo("job:1");
        assertThat(shop.advance(5).runningImages()).isEqualTo("migrate= web=web:1");
        assertThat(effects(defineRelease(1).deploy())).containsExactly("shop_migrate UNCHANGED", "shop_web UNCHANGED");
    }

    @Test
    void deployingTheReleaseAgainRunsItsJobAgain() throws Exception {
        deployRelease(1);
        deployRelease(2);
        rollBack();

        assertThat(shop.deploy().getWarningsList()).noneMatch(warning -> warning.contains("by hand"));

        assertThat(shop.advance(2).runningImages()).isEqualTo("migrate=job:2 web=web:1");
    }

    private void deployFailingJob() throws RejectedException {
        shop.service("migrate", "crash:2", job()).service("web", "web:2", "migrate").deploy();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(imageOfJob()).isEqualTo("crash:2");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aJobDoesNotReturnToARunThatFailed(int failures) throws Exception {
        deployRelease(1);
        for (int i = 0; i < failures; i++) {
            deployFailingJob();
        }
        deployRelease(3);

        assertThat(shop.rollBack().getTargetsList())
                .contains("shop_migrate: job:1 if its run completed; the job is not run again");

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(imageOfJob()).isEqualTo("job:1");
        assertThat(shop.advance(5).runningImages()).isEqualTo("migrate= web=web:1");
        assertThat(effects(defineRelease(1).deploy())).containsExactly("shop_migrate UNCHANGED", "shop_web UNCHANGED");
    }

    @Test
    void anAutomaticRollbackDoesNotMakeAFailedRunCountAsDone() throws Exception {
        deployRelease(1);
        deployFailingJob();
        defineRelease(3).service("web", "crash:3", "migrate").deploy();

        assertThat(shop.advance(2).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(imageOfJob()).isEqualTo("job:1");
        deployFailingJob();
    }

    @Test
    void aJobWithoutAnEarlierVersionKeepsItsImage() throws Exception {
        shop.service("web", "web:1").deploySuccessfully();
        deployFailingJob();
        deployRelease(3);

        assertThat(shop.rollBack().getTargetsList())
                .contains("shop_migrate: keeps its image; the job is not run again");

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.advance(30).runningImages()).isEqualTo("migrate= web=web:1");
        assertThat(imageOfJob()).isEqualTo("job:3");
    }

    @Test
    void aJobWhoseEarlierVersionCannotRunKeepsItsImage() throws Exception {
        shop.cluster
                .put(NamedObject.newBuilder().setId("old").setName("old").setConfig(FileVersion.getDefaultInstance())
                        .build());
        defineRelease(1).service("migrate", "job:1", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addConfigsBuilder().setConfigName("old");
            return job().apply(spec);
        }).deploy();
        shop.advance(2).completeJob("migrate").runToEnd();
        deployFailingJob();
        deployRelease(3);
        shop.cluster.removeObject("old");

        rollBack();

        assertThat(imageOfJob()).isEqualTo("job:3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobDoesNotReturnToAManualRunThatFailed(boolean isRetry) throws Exception {
        deployRelease(1);
        if (isRetry) {
            deployFailingJob();
        }
        shop.updateManually("migrate", spec -> {
            spec.getTaskBuilder().setForceUpdate(1).getContainerBuilder().setImage("crash:2");
            spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
            return spec;
        }).advance(10);
        deployRelease(3);

        rollBack();

        assertThat(imageOfJob()).isEqualTo("job:1");
    }

    @Test
    void theHistoryDoesNotVouchForAFailedJobOfAnInactiveProfile() throws Exception {
        deployRelease(1);
        deployFailingJob();
        shop.deactivate("migrate").service("web", "web:3").deploySuccessfully();
        deployRelease(4);

        shop.rollBackTo(3);

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(imageOfJob()).isEqualTo("job:4");
    }

    @Test
    void theHistoryDoesNotVouchForAFailedJobThatWasCreatedAgain() throws Exception {
        deployRelease(1);
        shop.decide(new RemoveService("shop_migrate"));
        shop.advance(30);
        deployFailingJob();
        deployRelease(3);

        rollBack();

        assertThat(imageOfJob()).isEqualTo("job:3");
    }

    @Test
    void aFailedFirstAttemptIsNothingToReturnTo() throws Exception {
        deployFailingJob();
        deployRelease(3);

        assertThatThrownBy(shop::rollBack).hasMessageContaining("has no earlier deployment to roll back to");
    }

    @Test
    void theFailedJobOfAFirstAttemptIsNothingToReturnToEvenIfItIsLeftAlone() throws Exception {
        deployFailingJob();
        shop.deactivate("migrate").service("web", "web:3").deploySuccessfully();

        assertThatThrownBy(shop::rollBack).hasMessageContaining("has no earlier deployment to roll back to");
    }

    @Test
    void aJobReturnsToItsRepairByHand() throws Exception {
        deployRelease(1);
        deployFailingJob();
        shop.updateManually("migrate", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("job:2");
            return spec;
        }).advance(2).completeJob("migrate");
        deployRelease(3);

        rollBack();

        assertThat(imageOfJob()).isEqualTo("job:2");
    }

    private UnaryOperator<ServiceSpec.Builder> push(String digest) {
        shop.cluster.put(PushedImages.newVersion("app:1", ImageContent.newBuilder().setDigest(digest).build(),
                List.of()));
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().setPushedImage(digest);
            return spec;
        };
    }

    private String meaningOfName() {
        return PushedImages.digest(PushedImages.newest(shop.state(), "app:1").orElseThrow());
    }

    @Test
    void aPushedNameMeansTheEarlierBuildAgain() throws Exception {
        shop.service("web", "app:1", push(FIRST)).deploySuccessfully();
        shop.service("web", "app:1", push(SECOND)).deploySuccessfully();

        rollBack();

        assertThat(meaningOfName()).isEqualTo(FIRST);
    }

    private Usage usageAfterADay() {
        return new ImageUsage(shop.state(), new ImageUsers(shop.state())).of(
                PushedImages.newest(shop.state(), "app:1").orElseThrow(),
                shop.cluster.now() + Duration.ofDays(1).toMillis());
    }

    @Test
    void pruningSparesTheImageOfAServiceThatARollbackWouldRecreate() throws Exception {
        shop.service("db", "db:1").service("web", "app:1", push(FIRST)).deploySuccessfully();
        shop.without("web").deploy(true);
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.advance(30).state().serviceByName("shop_web")).isEmpty();
        assertThat(usageAfterADay()).isEqualTo(Usage.USAGE_NEEDED);

        shop.remove();
        assertThat(usageAfterADay()).isEqualTo(Usage.USAGE_UNUSED);
    }

    @Test
    void pruningSparesTheImageOfAStepThatIsWaiting() throws Exception {
        shop.service("db", "db:1").service("web", "app:1", push(FIRST), "db").deploy();

        assertThat(shop.state().serviceByName("shop_web")).isEmpty();
        assertThat(usageAfterADay()).isEqualTo(Usage.USAGE_NEEDED);
    }

    @Test
    void aNameIsRestoredAlthoughItsServiceWasNotUpdatedYet() throws Exception {
        shop.service("db", "db:1").service("web", "app:1", push(FIRST), "db").deploySuccessfully();
        shop.service("db", "crash:2").service("web", "app:1", push(SECOND), "db").deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(meaningOfName()).isEqualTo(FIRST);
    }

    @Test
    void aNameThatWasPushedAgainKeepsItsMeaning() throws Exception {
        shop.service("web", "app:1", push(FIRST)).deploySuccessfully();
        shop.service("web", "app:1", push(SECOND)).deploySuccessfully();
        var _ = push(THIRD);

        rollBack();

        assertThat(meaningOfName()).isEqualTo(THIRD);
    }
}
