package dev.mure.cli.command.image;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ImageView;
import dev.mure.v1.ImageView.Usage;
import dev.mure.v1.ListImagesResponse;
import dev.mure.v1.RemoveImageRequest;
import dev.mure.v1.RemoveImageResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code mure image prune}, and the setting for automatic pruning. */
class ImagePruneTest extends TestWithManager {

    @BeforeEach
    void stubStatus() {
        manager.respond("GetSwarmStatus",
                GetSwarmStatusResponse.newBuilder().setPruneImagesAfter(Durations.fromHours(168)).build());
    }

    private static ImageView.Builder image(String name, Usage usage, int hoursOld) {
        ImageView.Builder view = ImageView.newBuilder().setUsage(usage);
        view.getImageBuilder().setName(name).getMetaBuilder().getCreatedAtBuilder()
                .setSeconds(new FakeTime().now().minus(Duration.ofHours(hoursOld)).getEpochSecond());
        return view;
    }

    private void stubImages() {
        manager.respond("ListImages", ListImagesResponse.newBuilder()
                .addImages(image("app:1", Usage.USAGE_UNUSED, 48)).addImages(image("app:2", Usage.USAGE_UNUSED, 2))
                .addImages(image("app:3", Usage.USAGE_NEEDED, 48)).addImages(image("app:4", Usage.USAGE_JUST_PUSHED, 0))
                .build());
    }

    @Test
    void aPlanRemovesNothing() {
        stubImages();

        assertThat(mure("image", "prune", "--plan")).isEqualTo(new CliRun(ExitCode.OK,
                "Would remove app:1\nWould remove app:2\n", "mure: keeping 1 image pushed within the last hour, such as"
                        + " app:4: 'mure image rm' removes one at once\n"));
        assertThat(mure("image", "prune", "--plan", "--filter", "until=24h").out()).isEqualTo("Would remove app:1\n");
        assertThat(mure("image", "prune", "--filter", "until=99h").out()).isEqualTo("Nothing to prune.\n");
        assertThat(mure("image", "prune", "--plan", "--exit-code").exitCode()).isEqualTo(ExitCode.WOULD_CHANGE);
        assertThat(mure("image", "prune", "--plan", "--exit-code", "--filter", "until=99h").exitCode())
                .isEqualTo(ExitCode.OK);
        assertThat(manager.bodies("RemoveImage")).isEmpty();
    }

    @Test
    void skipsAnImageThatWasDeployedMeanwhile() throws IOException {
        stubImages();
        manager.reject("RemoveImage", 400, "failed_precondition", "image app:1 is needed")
                .respond("RemoveImage", RemoveImageResponse.getDefaultInstance());

        CliRun run = mure("image", "prune");

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).isEqualTo("Removed app:2\n");
        assertThat(run.err()).endsWith("mure: skipped: image app:1 is needed\n");
        assertThat(RemoveImageRequest.parseFrom(manager.bodies("RemoveImage").getLast()).getPrune()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"image prune, y, 2", "image prune, n, 0", "image prune -f, '', 2"})
    void asksOnATerminalUnlessForced(String command, String answer, int removals) {
        stubImages();
        manager.respond("RemoveImage", RemoveImageResponse.getDefaultInstance());

        CliRun run = CliRun.typing(answer, Map.of("MURE_HOST", manager.address()), command.split(" "));

        assertThat(run.err().contains("app:1\napp:2\nThe cluster may hold the only copy. Remove 2 images? [y/N] "))
                .isEqualTo(!answer.isEmpty());
        assertThat(manager.bodies("RemoveImage")).hasSize(removals);
    }

    @ParameterizedTest
    @CsvSource({"168h, 168", "never, 0"})
    void setsAutomaticPruning(String value, int hours) throws IOException {
        manager.respond("UpdateSwarm", UpdateSwarmResponse.getDefaultInstance());

        assertThat(mure("swarm", "update", "--prune-images-after", value).exitCode()).isEqualTo(ExitCode.OK);

        var update = UpdateSwarmRequest.parseFrom(manager.bodies("UpdateSwarm").getFirst()).getSwarmUpdate();
        assertThat(update.hasPruneImagesAfter()).isTrue();
        assertThat(update.getPruneImagesAfter()).isEqualTo(Durations.fromHours(hours));
    }

    @Test
    void theStatusShowsTheSetting() {
        assertThat(mure("swarm", "status").out()).contains("Images:  pruned when unused for 168h");
    }

    @ParameterizedTest
    @CsvSource({"image prune --filter until=soon", "image prune --filter label=a", "image prune app",
        "swarm update --prune-images-after 0", "swarm update --prune-images-after 59m",
        "swarm update --prune-images-after soon"})
    void rejectsBadInputBeforeAnyRequest(String command) {
        CliRun run = mure(command.split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(manager.requests()).isEmpty();
    }
}
