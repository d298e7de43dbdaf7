package dev.mure.manager.operations.stack;

import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.operations.access.DeployerImages;
import dev.mure.manager.operations.object.RemoveImage;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ImageChoice;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the stack {@code shop} runs by digest what the stack {@code billing} builds. */
class PromotionTest extends DeployerFixture {

    private static final String STAGING = "web:staging";

    @BeforeEach
    void promoteFirstBuild() throws RejectedException {
        build('a');
        assertThat(use(STAGING + '@' + digest('a')).deploy().getWarningsList()).isEmpty();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        build('b');
    }

    private void build(char version) throws RejectedException {
        push(STAGING, version, "billing");
        deployOtherStack(STAGING, pushed(version));
    }

    /** Puts the image into the files, pinned as the leader pins a request. */
    private StackScenario use(String image) {
        PinnedImage images = new PinnedImage(shop.state(),
                shop.state().serviceByName("shop_web").flatMap(shop.state()::currentRevision));
        return shop.service("web", image,
                spec -> images.pin(spec.build(), ImageChoice.IMAGE_CHOICE_LOOK_UP, "").toBuilder());
    }

    private void assertRuns(char version) {
        assertThat(shop.spec("web").getTask().getContainer().getPushedImage()).isEqualTo(digest(version));
        assertThat(PushedImages.pinnedBy(shop.state(), shop.spec("web").getTask())).isPresent();
    }

    private void assertOtherStackIsUnaffected() {
        assertThat(PushedImages.newest(shop.state(), STAGING)).map(PushedImages::digest).contains(digest('b'));
        assertThatNoException().isThrownBy(() -> new DeployerImages(shop.state(), "billing").requirePushable(STAGING));
    }

    @Test
    void promotingAndRollingBackLeaveTheNameToItsStack() throws RejectedException {
        assertOtherStackIsUnaffected();
        use(STAGING + '@' + digest('b'));
        assertThat(deployFromCi(request()).getWarningsList()).isEmpty();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertRuns('b');
        assertOtherStackIsUnaffected();

        assertThat(rollBackFromCi()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertRuns('a');
        assertOtherStackIsUnaffected();

        use("web:2");
        assertThat(deployFromCi()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertOtherStackIsUnaffected();
    }

    @Test
    void theVersionOutlastsTheOtherStacksHistoryAndPruning() throws RejectedException {
        for (char version : "cdef0123456789".toCharArray()) {
            build(version);
        }
        assertThat(PushedImages.version(shop.state(), STAGING, digest('b'))).isEmpty();
        shop.decide(new RemoveStack("billing", shop::nextId));
        shop.advance(30);

        assertThatThrownBy(() -> shop.decide(new RemoveImage(STAGING, true))).hasMessageContaining("shop_web");
        use(STAGING + '@' + digest('a'));
        assertThat(deployFromCi(request()).getRolloutIndex()).isZero();
        assertRuns('a');
    }

    @ParameterizedTest
    @CsvSource({
        // image, digest, reason
        "web:staging, , 'specify its digest, as in web:staging@sha256:'",
        "docker.io/library/web:staging, , specify its digest",
        "web:staging, 9, has no such version",
        "web:staging, c, has no such version",
        "ledger:staging, , be in the repository web",
        "ledger:staging, c, be in the repository web",
        "ledger:staging, b, be in the repository web",
        "other.example/web:staging, b, be in the repository web",
        "mure.invalid/pushed, c, be in the repository web"})
    void deniesWhatIsNoKnownDigestInTheRepository(String image, Character version, String reason)
            throws RejectedException {
        push("ledger:staging", 'c', "billing");
        use(version == null ? image : image + '@' + digest(version));

        assertDenied(this::deployFromCi, "service shop_web: task.container.image: ", reason);
        assertThatThrownBy(this::deployFromCi).hasMessageNotContaining(digest('b'));
    }

    @Test
    void aPinIsNoReferenceByDigest() {
        shop.service("web", STAGING, pushed('a'));
        assertDenied(this::deployFromCi, "specify its digest");
        shop.service("web", STAGING + '@' + digest('a'), pushed('b'));
        assertDenied(this::deployFromCi, "specify its digest");
    }

    @Test
    void runningAnImageGivesNoRightToPushItsName() {
        assertDenied(() -> new DeployerImages(shop.state(), "shop").requirePushable(STAGING), "was not built for");
    }

    @Test
    void aServiceThatFollowsTheNameStillProtectsIt() throws RejectedException {
        assertThat(use(STAGING).deploy().getWarningsList()).singleElement().asString()
                .contains("specify it as " + STAGING + '@' + digest('b'));
        shop.runToEnd();
        assertThat(rollBackFromCi()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(PushedImages.newest(shop.state(), STAGING)).map(PushedImages::digest).contains(digest('b'));
        assertThatThrownBy(() -> new DeployerImages(shop.state(), "billing").requirePushable(STAGING))
                .hasMessageContaining("is also used outside");
    }

    @Test
    void aRegistrysDigestStillProtectsTheName() throws RejectedException {
        use(STAGING + '@' + digest('9')).deploySuccessfully();

        assertThatThrownBy(() -> new DeployerImages(shop.state(), "billing").requirePushable(STAGING))
                .hasMessageContaining("is also used outside");
    }
}
