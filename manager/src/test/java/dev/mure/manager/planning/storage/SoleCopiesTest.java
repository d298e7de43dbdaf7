package dev.mure.manager.planning.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.images.ImageScenario;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.SoleCopy;
import java.util.List;
import org.junit.jupiter.api.Test;

class SoleCopiesTest {
    private static List<String> onlyOn(Scenario cluster, String node) {
        return SoleCopies.on(cluster.state(), node).stream().map(SoleCopy::getDescription).toList();
    }

    /** Runs a task with the mount on n1. */
    private static Scenario mounting(Mount.Type type, String source) {
        return Scenario.nodes(2).availability("n2", Node.Availability.PAUSE).create("web:1", 0)
                .update(task -> task.setContainer(task.getContainer().toBuilder()
                        .addMounts(Mount.newBuilder().setType(type).setSource(source).setTarget("/data"))))
                .scale(1).settleFor(60_000).availability("n2", Node.Availability.ACTIVE);
    }

    @Test
    void anImageOnDrainedNodesIsCopiedToAnother() {
        ImageScenario images = new ImageScenario(4).push(1, "n1", "n2", "n3");
        Scenario cluster = images.cluster;
        cluster.availability("n1", Node.Availability.DRAIN).availability("n2", Node.Availability.DRAIN);
        assertThat(images.keepers(1)).containsExactly("n1", "n2", "n3");
        assertThat(onlyOn(cluster, "n1")).isEmpty();

        cluster.availability("n3", Node.Availability.DRAIN);
        assertThat(images.keepers(1)).containsExactly("n1", "n2", "n3", "n4");
        assertThat(SoleCopies.on(cluster.state(), "n1")).singleElement().matches(SoleCopy::getMoving);
        assertThat(SoleCopies.lostWith(cluster.state(), "n1")).isEmpty();

        images.reconcile("n4");
        assertThat(images.keepers(1)).hasSize(3).contains("n4");
        assertThat(onlyOn(cluster, "n1")).isEmpty();
    }

    @Test
    void anImageThatNoOtherNodeCanFetchIsLostWithItsNode() {
        Scenario cluster = new ImageScenario(2).push(1, "n1").failing("n2", 1).cluster;
        assertThat(SoleCopies.lostWith(cluster.state(), "n1")).singleElement()
                .matches(copy -> !copy.getMoving() && !copy.getMovable())
                .extracting(SoleCopy::getDescription).isEqualTo("image app:1 (000000000000)");
    }

    @Test
    void aDirectoryStaysUntilAForcedUpdateGivesItUp() {
        Scenario cluster = mounting(Mount.Type.BIND, "/srv/db");
        assertThat(onlyOn(cluster, "n1")).containsExactly("directory /srv/db of service web");
        cluster.update(task -> task.setPlacement(Placement.newBuilder().addConstraints("node.hostname!=n1")))
                .availability("n1", Node.Availability.DRAIN).settleFor(60_000);
        assertThat(SoleCopies.on(cluster.state(), "n1").getFirst().getHint())
                .endsWith("'mure service update --force web'");
        cluster.update(task -> task.setForceUpdate(1)).settleFor(60_000);
        assertThat(onlyOn(cluster, "n1")).isEmpty();
    }

    @Test
    void aVolumeThatNoSlotUsesStays() throws Exception {
        Scenario cluster = mounting(Mount.Type.VOLUME, "data");
        assertThat(SoleCopies.on(cluster.state(), "n1")).singleElement().matches(SoleCopy::getMovable);
        cluster.availability("n1", Node.Availability.DRAIN).settleFor(60_000);
        cluster.commit(new ReleaseVolume("data").decide(cluster.state(), cluster.now()).mutations().stream()
                .map(Mutation::toBuilder).toArray(Mutation.Builder[]::new)).settleFor(60_000);
        assertThat(onlyOn(cluster, "n1")).containsExactly("unused volume data");
    }
}
