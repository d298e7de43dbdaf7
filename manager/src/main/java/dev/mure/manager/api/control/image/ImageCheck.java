package dev.mure.manager.api.control.image;

import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import java.util.List;
import java.util.Optional;

/**
 * Fetches the details of a request's image, and rejects an image that none of the service's nodes can run. Nodes that
 * are down or drained count, because they may return. If no node meets the constraints, any image is accepted and the
 * service waits for a node.
 */
public final class ImageCheck {

    /**
     * @param details empty if no agent could describe the image
     */
    public record Result(Optional<ImageDetails> details, Optional<String> warning) {}

    private final ImageRequest request;
    private final Placement placement;
    private final List<Node> nodes;

    private ImageCheck(ImageRequest request) {
        this.request = request;
        this.placement = request.task().getPlacement();
        this.nodes = request.state().nodes().stream().filter(Node::hasDescription)
                .filter(Constraints.of(placement)::isMetBy).toList();
    }

    /**
     * Runs the check.
     *
     * @param digest the digest to which the image will be pinned; may be empty
     * @param overrideFlag the flag with which the user can skip this check
     */
    public static Result run(ImageRequest request, String digest, ImageDetailsQuery query, String overrideFlag)
            throws RejectedException, InterruptedException {
        ImageCheck check = new ImageCheck(request);
        Optional<ImageDetails> details = check.fetchDetails(digest, query);
        List<ImagePlatform> platforms = details.map(ImageDetails::getPlatformsList).orElse(List.of());
        check.requireRunnable(platforms, " (if it does run there, " + overrideFlag + " skips this check)");
        return new Result(details, check.lostNodesWarning(platforms));
    }

    /** Runs the check for a pushed image, whose details are in the state. */
    public static Result run(ImageRequest request, ImageContent content) throws RejectedException {
        ImageCheck check = new ImageCheck(request);
        ImageDetails details = PushedImages.details(content);
        boolean unchanged = request.current().map(Revision::getTask)
                .filter(current -> current.getContainer().getPushedImage().equals(content.getDigest())
                        && current.getPlacement().getConstraintsList().equals(check.placement.getConstraintsList()))
                .isPresent();
        // Scaling and similar updates must work even after the last node of the image's platform was removed.
        if (!unchanged) {
            check.requireRunnable(details.getPlatformsList(), "");
        }
        return new Result(Optional.of(details), check.lostNodesWarning(details.getPlatformsList()));
    }

    private Optional<ImageDetails> fetchDetails(String digest, ImageDetailsQuery query) throws InterruptedException {
        ImageName parsed = ImageName.parse(request.task().getContainer().getImage());
        ImageName image = digest.isEmpty() ? parsed : parsed.pinnedTo(digest);
        Optional<Revision> unchanged = request.current()
                .filter(current -> PushedImages.isExactReference(image.reference(), current));
        // For an image that has already run, keep the recorded details and skip the registry: its platform label may
        // even be wrong.
        if (unchanged.filter(current -> current.hasImageDetails() || current.hasStableAt()).isPresent()) {
            return unchanged.filter(Revision::hasImageDetails).map(Revision::getImageDetails);
        }
        return query.describe(image, placement, request.login());
    }

    private void requireRunnable(List<ImagePlatform> imagePlatforms, String hint) throws RejectedException {
        if (!anyNodeMeets(new Platforms(List.of(), imagePlatforms))) {
            throw rejection("image " + request.task().getContainer().getImage(), imagePlatforms,
                    "build it with 'docker build --platform " + Platforms.formatNodePlatforms(nodes.subList(0, 1))
                            + "'" + hint);
        }
        // A new service may wait for a node of its platform, as in Swarm.
        boolean platformsChanged =
                request.current().filter(current -> !current.getTask().getPlacement().getPlatformsList()
                        .equals(placement.getPlatformsList())).isPresent();
        if (platformsChanged && !anyNodeMeets(Platforms.of(placement, List.of()))) {
            throw rejection("the service's Placement.Platforms", placement.getPlatformsList(),
                    "use an image that is built for " + Platforms.formatNodePlatforms(nodes.subList(0, 1)));
        }
    }

    private boolean anyNodeMeets(Platforms platforms) {
        return nodes.isEmpty() || nodes.stream().anyMatch(platforms::isMetBy);
    }

    private RejectedException rejection(String subject, List<ImagePlatform> platforms, String advice) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                subject + " is for " + Platforms.format(platforms)
                        + ", but the nodes " + (placement.getConstraintsCount() > 0 ? "that meet the constraints " : "")
                        + "are " + Platforms.formatNodePlatforms(nodes) + "; nothing was changed: " + advice);
    }

    /**
     * Warns if a global service would stop running on some nodes. Other services move their tasks to the remaining
     * nodes.
     */
    private Optional<String> lostNodesWarning(List<ImagePlatform> imagePlatforms) {
        Platforms after = Platforms.of(request.task(), imagePlatforms);
        List<Node> lost = request.current().filter(_ -> request.spec().hasGlobal()).map(Platforms::of)
                .map(before -> nodes.stream().filter(node -> before.isMetBy(node) && !after.isMetBy(node)).toList())
                .orElse(List.of());
        return lost.stream().findFirst().flatMap(after::firstUnmetBy)
                .map(reason -> reason + ": the service stops running on the " + Platforms.formatNodePlatforms(lost)
                        + " nodes");
    }
}
