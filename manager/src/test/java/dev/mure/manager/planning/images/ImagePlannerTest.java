package dev.mure.manager.planning.images;

import static dev.mure.manager.planning.images.ImageScenario.SIZE;
import static dev.mure.manager.planning.images.ImageScenario.digest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImagePlannerTest {

    private static final List<String> FIRST = List.of(digest(1));

    private record KeeperCase(String description, ImageScenario scenario, String keepers) {}

    private static ImageScenario onThreeOf(int nodes) {
        return new ImageScenario(nodes).push(1, "n1", "n2", "n3");
    }

    @TestFactory
    Stream<DynamicTest> assignsKeepers() {
        return Stream.of(
                new KeeperCase("the receivers keep the image", new ImageScenario(5).push(1, "n3", "n4", "n5"),
                        "n3 n4 n5"),
                new KeeperCase("a third keeper is added", new ImageScenario(5).push(1, "n4", "n5"), "n1 n4 n5"),
                new KeeperCase("a small cluster uses all nodes", new ImageScenario(2).push(1, "n2"), "n1 n2"),
                new KeeperCase("the process runtime keeps nothing",
                        new ImageScenario(2).connect("n1", agent -> agent.setRuntime("process")).push(1, "n2"), "n2"),
                new KeeperCase("an older agent keeps nothing",
                        new ImageScenario(2).connect("n1", agent -> agent.setFeatureLevel(FeatureLevel.MINIMUM - 1))
                                .push(1, "n2"),
                        "n2"),
                new KeeperCase("an upgraded agent becomes a keeper", new ImageScenario(2)
                        .connect("n1", agent -> agent.setFeatureLevel(FeatureLevel.MINIMUM - 1)).push(1, "n2")
                        .connect("n1"), "n1 n2"),
                new KeeperCase("a down node stays until its replacement has a copy", onThreeOf(4).down("n1"),
                        "n1 n2 n3 n4"),
                new KeeperCase("a down node is released once there are three copies",
                        onThreeOf(4).down("n1").reconcile("n4"), "n2 n3 n4"),
                new KeeperCase("a node that returns in time needs no replacement",
                        onThreeOf(4).down("n1").connect("n1"), "n1 n2 n3"),
                new KeeperCase("a node that returns late changes nothing",
                        onThreeOf(4).down("n1").reconcile("n4").connect("n1"), "n2 n3 n4"),
                new KeeperCase("a node that fetched the image for a task is preferred",
                        onThreeOf(5).report("n5", SIZE, FIRST).down("n1"), "n2 n3 n5"),
                new KeeperCase("a wiped keeper fetches the image again", onThreeOf(4).report("n1", SIZE, List.of()),
                        "n1 n2 n3"),
                new KeeperCase("a keeper without disk space is replaced",
                        onThreeOf(4).report("n1", SIZE - 1, List.of()), "n2 n3 n4"),
                new KeeperCase("a keeper that keeps failing is replaced", onThreeOf(5).failing("n1", 1), "n2 n3 n4"),
                new KeeperCase("failing nodes do not replace each other",
                        onThreeOf(5).failing("n1", 1).failing("n4", 1), "n2 n3 n5"),
                new KeeperCase("a failing keeper stays if no node can replace it", onThreeOf(3).failing("n1", 1),
                        "n1 n2 n3"),
                new KeeperCase("failures replace no keeper while no copy is reachable",
                        new ImageScenario(5).push(1, "n1").down("n1").failing("n2", 1), "n1 n2 n3 n4"),
                new KeeperCase("a full disk does not evict a copy", onThreeOf(4).report("n1", 0, FIRST), "n1 n2 n3"),
                new KeeperCase("the last copy is never released",
                        new ImageScenario(4).push(1, "n1").down("n1").reconcile("n2"), "n1 n2 n3 n4"))
                .map(test -> DynamicTest.dynamicTest(test.description(),
                        () -> assertThat(String.join(" ", test.scenario().keepers(1))).isEqualTo(test.keepers())));
    }

    @Test
    void replacesARemovedNodeWithAnActiveOne() {
        ImageScenario images = onThreeOf(5);
        images.cluster.availability("n4", Node.Availability.DRAIN).nodeDown("n1").removeNode("n1");
        assertThat(images.keepers(1)).containsExactly("n2", "n3", "n5");
    }

    @Test
    void aSpareCopyIsKeptUnlessThreeConnectedKeepersHaveOne() {
        Scenario cluster = onThreeOf(4).cluster;
        assertThat(ImageCopies.keptBy(cluster.state(), "n4", Set.copyOf(FIRST))).isEmpty();
        cluster.sessionLost("n1");
        assertThat(ImageCopies.keptBy(cluster.state(), "n4", Set.copyOf(FIRST))).isEqualTo(FIRST);
        assertThat(ImageCopies.keptBy(cluster.state(), "n4", Set.of())).isEmpty();
    }

    @Test
    void aSpareCopyIsKeptWhileARestoredClusterAwaitsItsKeepers() {
        Scenario cluster = onThreeOf(4).cluster;
        cluster.commit(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n1")
                .setSessionId("detached").setDescription(cluster.state().node("n1").orElseThrow().getDescription())));
        assertThat(ImageCopies.keptBy(cluster.state(), "n4", Set.copyOf(FIRST))).isEqualTo(FIRST);
    }

    @Test
    void prunesASupersededVersionThatNoRevisionNeeds() {
        assertThat(onThreeOf(3).push(2, "n1").versions()).containsExactly(digest(2));
    }

    @Test
    void retainsExactlyTheVersionsOfRetainedRevisions() {
        ImageScenario images = new ImageScenario(3);
        for (int version = 1; version <= 25; version++) {
            images.push(version, "n1").run(version).cluster.settleFor(6_000);
        }
        assertThat(images.versions()).doesNotContain(digest(1)).contains(digest(24))
                .containsExactlyInAnyOrderElementsOf(
                        images.cluster.state().revisionsOf("web").stream().map(PushedImages::digest).toList());

        images.cluster.remove().settle();
        assertThat(images.versions()).containsExactly(digest(25));
    }

    @Test
    void schedulesTasksOnlyOnAgentsThatSupportPushedImages() {
        ImageScenario images =
                new ImageScenario(3).connect("n1", agent -> agent.setFeatureLevel(10))
                        .connect("n2", agent -> agent.addUnsupported("container.pushed_image")).push(1, "n3").run(1);
        images.cluster.scale(3).settleFor(30_000);
        assertThat(images.cluster.state().tasksOfService("web").stream().filter(TaskStates::isDesired))
                .hasSize(3).allMatch(task -> task.getNodeId().equals("n3"));
    }

    /** Nodes fail, return, fetch and delete in a random order, while versions are pushed and leaders change. */
    @Test
    void neverLosesACopyByItselfAndConvergesToThree() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            ImageScenario images = new ImageScenario(6).push(1, "n1", "n2");
            for (int step = 0; step < 80; step++) {
                randomStep(images, random, "seed " + seed);
            }
            IntStream.rangeClosed(1, 6).forEach(i -> images.connect("n" + i));
            IntStream.range(0, 12).forEach(i -> images.reconcile("n" + (1 + i % 6)));
            assertThat(copies(images)).as("seed " + seed).isEqualTo(3);
        }
    }

    private static void randomStep(ImageScenario images, Random random, String seed) {
        String node = "n" + (1 + random.nextInt(6));
        if (images.cluster.state().node(node).orElseThrow().getState() != NodeState.NODE_STATE_READY) {
            images.connect(node);
            return;
        }
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> images.down(node);
            case 3 -> images.push(1 + random.nextInt(3), node);
            case 4 -> images.cluster.leaderChange();
            default -> {
                int before = copies(images);
                images.reconcile(node);
                assertThat(copies(images)).as(seed).isGreaterThanOrEqualTo(Math.min(before, 3));
            }
        }
    }

    private static int copies(ImageScenario images) {
        return ImageCopies.sources(images.cluster.state(), images.versions().getFirst()).size();
    }

    @ParameterizedTest
    @CsvSource({"app, app:latest", "library/app:1, app:1", "me/app:V1, me/app:V1", "library/a/b:1, library/a/b:1",
        "127.0.0.1:5000/app, 127.0.0.1:5000/app:latest", "app:1@sha256:abc, app:1"})
    void storesAllSpellingsUnderOneName(String reference, String stored) {
        assertThat(PushedImages.storedName(reference)).isEqualTo(stored);
    }
}
