package dev.mure.manager.planning.images;

import static dev.mure.manager.planning.images.ImageScenario.digest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ImagePruningPlannerTest {

    private static final long HOUR = Duration.ofHours(1).toMillis();

    private final ImageScenario images = new ImageScenario(1).push(1, "n1");
    private final Scenario cluster = images.cluster;

    private void pruneAfterADay() {
        cluster.commit(Mutation.newBuilder().setRaiseFeatureLevel(FeatureLevel.CURRENT));
        cluster.updateCluster(settings -> settings.setPruneImagesAfter(Durations.fromHours(24)));
    }

    private void assertPrunedInADay() {
        cluster.advance(23 * HOUR);
        assertThat(images.versions()).hasSize(1);
        cluster.advance(2 * HOUR);
        assertThat(images.versions()).isEmpty();
    }

    @Test
    void prunesNothingByDefaultAndCountsFromWhenItIsTurnedOn() {
        cluster.advance(1_000 * HOUR).leaderChange();
        pruneAfterADay();
        assertPrunedInADay();
    }

    @Test
    void countsFromTheLastUse() {
        pruneAfterADay();
        cluster.advance(23 * HOUR);
        images.run(1).cluster.settleFor(6_000).advance(100 * HOUR).remove().settle();
        assertPrunedInADay();
    }

    @Test
    void countsFromTheLastPushOfTheSameContent() {
        pruneAfterADay();
        cluster.advance(23 * HOUR);
        images.push(1, "n1");
        assertPrunedInADay();
    }

    @Test
    void startsOverAfterItWasTurnedOff() {
        pruneAfterADay();
        cluster.advance(23 * HOUR).updateCluster(Cluster.Builder::clearPruneImagesAfter).advance(100 * HOUR);
        pruneAfterADay();
        assertPrunedInADay();
    }

    @Test
    void neitherANewLeaderNorAWrongClockChangesTheTime() {
        pruneAfterADay();
        cluster.setWallTime(Instant.parse("2100-01-01T00:00:00Z")).leaderChange().advance(23 * HOUR).leaderChange();
        assertThat(images.versions()).hasSize(1);
        cluster.advance(2 * HOUR);
        assertThat(images.versions()).isEmpty();
    }

    @Test
    void keepsTheTargetOfARollbackAndTheNewestVersionOfItsName() {
        pruneAfterADay();
        images.run(1).cluster.settleFor(6_000).update(task -> {
            task.getContainerBuilder().setImage("v2").clearPushedImage();
            return task;
        }).settleFor(12_000);
        images.push(2, "n1");

        cluster.advance(100 * HOUR);

        assertThat(images.versions()).containsExactly(digest(1), digest(2));
    }
}
