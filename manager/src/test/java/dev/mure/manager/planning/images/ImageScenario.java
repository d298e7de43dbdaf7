package dev.mure.manager.planning.images;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.operations.object.PutImage;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeImages;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutImageRequest;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Adds pushed images to a scenario, and plays the part of the agents' image stores. */
public final class ImageScenario {

    public static final String NAME = "app:1";
    public static final long SIZE = 1_000;

    public final Scenario cluster;

    /** Creates a cluster whose nodes n1, n2 and so on can store images. */
    public ImageScenario(int nodes) {
        cluster = Scenario.nodes(nodes);
        for (int i = 1; i <= nodes; i++) {
            connect("n" + i);
        }
    }

    public static String digest(int version) {
        return "sha256:%064x".formatted(version);
    }

    public static PutImageRequest.Builder request(String name, int version, String... nodes) {
        return PutImageRequest.newBuilder().setName(name).addAllNodeIds(List.of(nodes))
                .setContent(ImageContent.newBuilder().setDigest(digest(version)).setSizeBytes(SIZE));
    }

    public ImageScenario connect(String node) {
        return connect(node, agent -> agent);
    }

    public ImageScenario connect(String node, UnaryOperator<NodeDescription.Builder> change) {
        NodeDescription.Builder agent = cluster.state().node(node).orElseThrow().getDescription().toBuilder()
                .setRuntime("docker").setFeatureLevel(FeatureLevel.CURRENT);
        cluster.commit(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node)
                .setSessionId("s" + cluster.state().index()).setManagerId("m1").setDescription(change.apply(agent))));
        return this;
    }

    /** Pushes a version that the given nodes have received. */
    public ImageScenario push(int version, String... nodes) {
        try {
            return commit(new PutImage(request(NAME, version, nodes).build()).decide(cluster.state(), cluster.now())
                    .mutations());
        } catch (RejectedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Updates the service {@code web} to a version. */
    public ImageScenario run(int version) {
        if (cluster.state().services().isEmpty()) {
            cluster.create(NAME, 1);
        }
        cluster.update(task -> task
                .setContainer(task.getContainer().toBuilder().setImage(NAME).setPushedImage(digest(version))));
        return this;
    }

    /** Reports a node's whole inventory. */
    public ImageScenario report(String node, long freeBytes, List<String> digests) {
        return report(node, ImageInventory.newBuilder().addAllDigests(digests).setFreeBytes(freeBytes).build());
    }

    /** Reports that a node has no images, and keeps failing to fetch a version. */
    public ImageScenario failing(String node, int version) {
        return report(node, ImageInventory.newBuilder().addFailing(digest(version)).setFreeBytes(SIZE).build());
    }

    private ImageScenario report(String node, ImageInventory inventory) {
        NodeImages images = ImageCopies.summarize(cluster.state(), inventory);
        return commit(ImageCopies.update(cluster.state(), node, images).stream().toList());
    }

    /** Lets a node fetch the kept images that have a source, and delete all others. */
    public ImageScenario reconcile(String node) {
        Set<String> stored = Set.copyOf(cluster.state().node(node).orElseThrow().getImages().getStoredList());
        return report(node, SIZE, ImageCopies.keptBy(cluster.state(), node, stored).stream()
                .filter(digest -> !ImageCopies.sources(cluster.state(), digest).isEmpty()).toList());
    }

    private ImageScenario commit(List<Mutation> mutations) {
        if (!mutations.isEmpty()) {
            cluster.commit(mutations.stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
        }
        return this;
    }

    public ImageScenario down(String node) {
        cluster.nodeDown(node);
        return this;
    }

    public List<String> keepers(int version) {
        return PushedImages.version(cluster.state(), NAME, digest(version)).orElseThrow().getImage().getKeeperIdsList();
    }

    /** Returns the digests of all versions in the state. */
    public List<String> versions() {
        return cluster.state().objects(KindCase.IMAGE).stream().map(PushedImages::digest).toList();
    }
}
