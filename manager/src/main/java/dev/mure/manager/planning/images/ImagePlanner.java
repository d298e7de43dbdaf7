package dev.mure.manager.planning.images;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Assigns each pushed image to three keepers, or to all nodes that can keep it, and prunes superseded versions that
 * nothing needs. A keeper fetches the image if it has no copy. No copy is released until three others are complete.
 */
public final class ImagePlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        boolean usersChanged = !changed.services().isEmpty() || !changed.objects().isEmpty();
        if (!usersChanged && changed.nodes().isEmpty()) {
            return Plan.EMPTY;
        }
        List<NamedObject> images = PushedImages.all(state);
        Set<String> unneededIds = usersChanged ? unneededIds(state, images) : Set.of();
        Map<String, Integer> keptCounts = new TreeMap<>();
        images.forEach(image -> count(image.getImage().getKeeperIdsList(), 1, keptCounts));
        Plan.Builder plan = new Plan.Builder();
        for (NamedObject image : images) {
            if (unneededIds.contains(image.getId())) {
                plan.removeObject(image.getId());
            } else {
                assignKeepers(state, image, keptCounts, plan);
            }
        }
        return plan.build();
    }

    private static Set<String> unneededIds(ClusterState state, List<NamedObject> images) {
        List<NamedObject> superseded = images.stream().filter(NamedObject::getSuperseded).toList();
        if (superseded.isEmpty()) {
            return Set.of();
        }
        ImageUsers users = new ImageUsers(state);
        return superseded.stream().filter(image -> !users.isNeeded(image)).map(NamedObject::getId)
                .collect(Collectors.toSet());
    }

    private static void count(List<String> nodeIds, int increment, Map<String, Integer> keptCounts) {
        nodeIds.forEach(id -> keptCounts.merge(id, increment, Integer::sum));
    }

    /**
     * @param keptCounts the number of images that each node keeps; updated with this image's new keepers
     */
    private static void assignKeepers(ClusterState state, NamedObject image, Map<String, Integer> keptCounts,
            Plan.Builder plan) {
        List<String> currentIds = image.getImage().getKeeperIdsList();
        List<String> nextIds = keepers(state, image, keptCounts).map(Node::getId).distinct().sorted().toList();
        if (!nextIds.equals(currentIds)) {
            count(currentIds, -1, keptCounts);
            count(nextIds, 1, keptCounts);
            plan.put(image.toBuilder()
                    .setImage(image.getImage().toBuilder().clearKeeperIds().addAllKeeperIds(nextIds))
                    .build());
        }
    }

    private static Stream<Node> keepers(ClusterState state, NamedObject image, Map<String, Integer> keptCounts) {
        String digest = PushedImages.digest(image);
        List<Node> current =
                image.getImage().getKeeperIdsList().stream().flatMap(id -> state.node(id).stream()).toList();
        Comparator<Node> preference = preference(image, keptCounts);
        // Usually the current keepers suffice, and the other nodes need not be ranked.
        List<Node> chosen = best(current, digest, preference);
        if (!isComplete(chosen, digest)) {
            chosen = best(state.nodes(), digest, preference);
        }
        return isComplete(chosen, digest)
                ? chosen.stream()
                : Stream.concat(chosen.stream(), current.stream().filter(node -> ImageCopies.hasCopy(node, digest)));
    }

    /** Includes a node that is not drained if there is one, because drained machines may be deleted together. */
    private static List<Node> best(Collection<Node> nodes, String digest, Comparator<Node> preference) {
        List<Node> ranked =
                nodes.stream().filter(node -> ImageCopies.canKeep(node, digest)).sorted(preference).toList();
        return Stream.concat(ranked.stream().filter(node -> !isDrained(node)).limit(1), ranked.stream()).distinct()
                .limit(ImageCopies.DESIRED).toList();
    }

    private static boolean isDrained(Node node) {
        return node.getAvailability() == Node.Availability.DRAIN;
    }

    private static boolean isComplete(List<Node> keepers, String digest) {
        return keepers.size() == ImageCopies.DESIRED && !keepers.stream().allMatch(ImagePlanner::isDrained)
                && keepers.stream().allMatch(node -> ImageCopies.hasCopy(node, digest));
    }

    /**
     * Prefers nodes that have a copy, then those whose fetches do not keep failing, then current keepers, then active
     * nodes, then those that keep fewer images.
     */
    private static Comparator<Node> preference(NamedObject image, Map<String, Integer> keptCounts) {
        return Comparator.comparing((Node node) -> !ImageCopies.hasCopy(node, PushedImages.digest(image)))
                .thenComparing(node -> ImageCopies.isFailing(node, PushedImages.digest(image))
                        || NodeConditions.hasDiskFault(node))
                .thenComparing(node -> !image.getImage().getKeeperIdsList().contains(node.getId()))
                .thenComparing(node -> node.getAvailability() != Node.Availability.ACTIVE)
                .thenComparingInt(node -> keptCounts.getOrDefault(node.getId(), 0))
                .thenComparing(Node::getId);
    }
}
