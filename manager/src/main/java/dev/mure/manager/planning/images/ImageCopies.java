package dev.mure.manager.planning.images;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeImages;
import dev.mure.v1.SetNodeImages;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Queries and records which nodes have a copy of a pushed image, and which of them must keep it. */
public final class ImageCopies {

    /** The number of copies that the cluster maintains of each image. */
    public static final int DESIRED = 3;

    private ImageCopies() {}

    /** True if the node's agent has an image store, and the node is not down, held or leaving. */
    public static boolean canStoreImages(Node node) {
        return HeldNodes.isReadyAndNotHeld(node) && !node.getLeaving()
                && node.getDescription().getRuntime().equals("docker");
    }

    /** True if the node can store images, and has a copy of this one or the disk space for it. */
    public static boolean canKeep(Node node, String digest) {
        return canStoreImages(node) && !contains(node.getImages().getTooLargeList(), digest);
    }

    public static boolean hasCopy(Node node, String digest) {
        return contains(node.getImages().getStoredList(), digest);
    }

    /** True if the node keeps failing to fetch a copy. */
    public static boolean isFailing(Node node, String digest) {
        return contains(node.getImages().getFailingList(), digest);
    }

    private static boolean contains(List<String> sorted, String digest) {
        return Collections.binarySearch(sorted, digest) >= 0;
    }

    /** Returns the nodes that have a copy and are not down, sorted by id. */
    public static List<Node> sources(ClusterState state, String digest) {
        return state.nodes().stream().filter(node -> isSource(node, digest)).toList();
    }

    /** True if a node that is neither down nor held has a copy. */
    public static boolean hasSource(ClusterState state, String digest) {
        return state.nodes().stream().anyMatch(node -> isSource(node, digest));
    }

    /** True if the node has a copy and is neither down nor held. */
    public static boolean isSource(Node node, String digest) {
        return HeldNodes.isReadyAndNotHeld(node) && hasCopy(node, digest);
    }

    /**
     * Returns the digests of the images that a node must keep, sorted: those of which it is a keeper, and its other
     * copies unless three connected keepers have one. After a restore, the recorded keepers may all be gone.
     *
     * @param stored the digests of the copies that the node's agent reports, which may not be in the state yet
     */
    public static List<String> keptBy(ClusterState state, String nodeId, Set<String> stored) {
        return PushedImages.all(state).stream()
                .filter(image -> image.getImage().getKeeperIdsList().contains(nodeId)
                        || (stored.contains(PushedImages.digest(image)) && !hasConnectedKeepers(state, image)))
                .map(PushedImages::digest)
                .distinct()
                .sorted()
                .toList();
    }

    private static boolean hasConnectedKeepers(ClusterState state, NamedObject image) {
        return image.getImage().getKeeperIdsList().stream()
                .flatMap(id -> state.node(id).stream())
                .filter(node -> isSource(node, PushedImages.digest(image)))
                .filter(ImageCopies::isConnected)
                .count() >= DESIRED;
    }

    /** A restore leaves the sessions open, but without a manager, until their agents reconnect. */
    private static boolean isConnected(Node node) {
        return node.getSession().getLostClockMillis() == 0 && !node.getSession().getManagerId().isEmpty();
    }

    /**
     * Reduces an agent's inventory to the cluster's images. The free disk space is recorded only as the images that do
     * not fit, so that the state changes rarely. Failed fetches of an image without a source are not recorded, because
     * no other node would succeed.
     */
    public static NodeImages summarize(ClusterState state, ImageInventory inventory) {
        Set<String> inStore = Set.copyOf(inventory.getDigestsList());
        Set<String> reportedFailing = Set.copyOf(inventory.getFailingList());
        SortedSet<String> stored = new TreeSet<>();
        SortedSet<String> tooLarge = new TreeSet<>();
        SortedSet<String> failing = new TreeSet<>();
        for (NamedObject image : PushedImages.all(state)) {
            ImageContent content = image.getImage().getContent();
            if (inStore.contains(content.getDigest())) {
                stored.add(content.getDigest());
            } else if (content.getSizeBytes() > inventory.getFreeBytes()) {
                tooLarge.add(content.getDigest());
            } else if (reportedFailing.contains(content.getDigest()) && hasSource(state, content.getDigest())) {
                failing.add(content.getDigest());
            }
        }
        return NodeImages.newBuilder().addAllStored(stored).addAllTooLarge(tooLarge).addAllFailing(failing).build();
    }

    /** Returns the mutation that records a node's images; empty if they are unchanged. */
    public static Optional<Mutation> update(ClusterState state, String nodeId, NodeImages images) {
        return state.node(nodeId)
                .filter(node -> !node.getImages().equals(images))
                .map(_ -> setImages(nodeId, images));
    }

    /** Returns the mutation that records one more copy on a node. */
    public static Mutation addCopy(Node node, String digest) {
        SortedSet<String> stored = new TreeSet<>(node.getImages().getStoredList());
        stored.add(digest);
        return setImages(node.getId(), NodeImages.newBuilder()
                .addAllStored(stored)
                .addAllTooLarge(without(node.getImages().getTooLargeList(), digest))
                .addAllFailing(without(node.getImages().getFailingList(), digest))
                .build());
    }

    private static List<String> without(List<String> digests, String digest) {
        return digests.stream().filter(other -> !other.equals(digest)).toList();
    }

    /**
     * Returns the mutations that clear the images of all nodes until their agents report them again. The copies in an
     * outdated state may be gone, and other nodes would delete theirs because of them.
     */
    public static List<Mutation> clearAll(ClusterState state) {
        return state.nodes().stream()
                .flatMap(node -> update(state, node.getId(), NodeImages.getDefaultInstance()).stream())
                .toList();
    }

    private static Mutation setImages(String nodeId, NodeImages images) {
        return Mutation.newBuilder()
                .setSetNodeImages(SetNodeImages.newBuilder().setNodeId(nodeId).setImages(images))
                .build();
    }
}
