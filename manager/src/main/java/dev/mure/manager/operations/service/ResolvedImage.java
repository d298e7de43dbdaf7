package dev.mure.manager.operations.service;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of resolving an image tag.
 *
 * @param digest {@code sha256:…}; empty if the image is referenced by name only
 * @param warnings warnings for the user, one line each
 * @param details what the image declares; empty if that was not queried or no agent reported it
 * @param failedLookup the failure of the lookup; a digest is then that of an earlier one, so the tag may have moved
 */
public record ResolvedImage(Optional<String> digest, List<String> warnings, Optional<ImageDetails> details,
        Optional<String> failedLookup) {

    /** No lookup was requested, or there is nothing to resolve. */
    public static final ResolvedImage NONE = new ResolvedImage(Optional.empty(), List.of());

    public ResolvedImage(Optional<String> digest, List<String> warnings) {
        this(digest, warnings, Optional.empty());
    }

    public ResolvedImage(Optional<String> digest, List<String> warnings, Optional<ImageDetails> details) {
        this(digest, warnings, details, Optional.empty());
    }

    /** Returns the digest that a service has already, in place of a lookup that has failed. */
    public static ResolvedImage known(String image, String digest, String error) {
        String failure = describeFailure(image, error);
        return new ResolvedImage(Optional.of(digest), List.of(failure + ", so the service keeps " + digest),
                Optional.empty(), Optional.of(failure));
    }

    /** Returns an image that is referenced by name only, because its lookup has failed. */
    public static ResolvedImage unknown(String image, String error) {
        String warning = "image " + image + " could not be accessed on a registry to record its digest: all nodes will"
                + " run the image that the first node resolves (" + error + ")";
        return new ResolvedImage(Optional.empty(), List.of(warning), Optional.empty(),
                Optional.of(describeFailure(image, error)));
    }

    private static String describeFailure(String image, String error) {
        return "image " + image + " could not be looked up (" + error + ")";
    }

    /** Rejects a request that changes nothing, unless the image is known to be up to date. */
    public void requireUpToDate() throws RejectedException {
        if (failedLookup.isPresent() && digest.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, failedLookup.get()
                    + ", so it may not be up to date: try again, or add --no-resolve-image to keep the current image");
        }
    }

    public static ResolvedImage warning(String message) {
        return new ResolvedImage(Optional.empty(), List.of(message));
    }

    /**
     * Adds the details to a new revision. Without fresh details, the current revision's are kept if the image is
     * unchanged.
     */
    Revision withDetails(Revision next, Optional<Revision> current, ImageChoice choice) {
        return details.or(() -> current
                .filter(revision -> revision.hasImageDetails()
                        && hasSameImage(revision, next.getTask(), next.getImageDigest())
                        && (choice == ImageChoice.IMAGE_CHOICE_KEEP || !next.getImageDigest().isEmpty()))
                .map(Revision::getImageDetails))
                .map(found -> next.toBuilder().setImageDetails(found).build())
                .orElse(next);
    }

    static boolean hasSameImage(Revision revision, TaskSpec task, String digest) {
        return revision.getImageDigest().equals(digest)
                && ImageName.isSameImage(revision.getTask().getContainer().getImage(), task.getContainer().getImage());
    }

    /**
     * Returns the revision with additional platforms, if its image has since been built on other nodes. Platforms are
     * never removed, because that would evict running tasks.
     */
    Optional<Revision> widenPlatforms(Revision current) {
        return details.filter(_ -> current.getImageDigest().isEmpty())
                .map(found -> merge(current.getImageDetails(), found))
                .filter(merged -> merged.getPlatformsCount() > current.getImageDetails().getPlatformsCount())
                .map(merged -> current.toBuilder().setImageDetails(merged).build());
    }

    /**
     * Returns the union of both. Unknown platforms allow every node, so if either side's are unknown, so are the
     * result's.
     */
    public static ImageDetails merge(ImageDetails first, ImageDetails second) {
        ImageDetails.Builder merged = ImageDetails.newBuilder().addAllVolumes(
                Stream.concat(first.getVolumesList().stream(), second.getVolumesList().stream())
                        .distinct().sorted().toList())
                .setHealthCheck(first.getHealthCheck() || second.getHealthCheck())
                .setConfigurationUnknown(first.getConfigurationUnknown() && second.getConfigurationUnknown());
        if (first.getPlatformsCount() > 0 && second.getPlatformsCount() > 0) {
            merged.addAllPlatforms(Stream.concat(first.getPlatformsList().stream(), second.getPlatformsList().stream())
                    .distinct().toList());
        }
        return merged.build();
    }
}
