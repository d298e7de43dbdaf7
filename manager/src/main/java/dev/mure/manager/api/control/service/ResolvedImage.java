package dev.mure.manager.api.control.service;

import dev.mure.manager.api.control.image.ImageDetailsQuery;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * Which image exactly a tag means, as far as it was looked up.
 *
 * @param digest {@code sha256:…}; empty where it goes by its name
 * @param warnings for the user, one line each
 * @param details what the image declares; empty if nobody was asked or could tell
 */
public record ResolvedImage(Optional<String> digest, List<String> warnings, Optional<ImageDetails> details) {

    /** Nobody asked for it, or there is nothing to be looked up. */
    public static final ResolvedImage NONE = new ResolvedImage(Optional.empty(), List.of());

    public ResolvedImage(Optional<String> digest, List<String> warnings) {
        this(digest, warnings, Optional.empty());
    }

    static ResolvedImage warning(String line) {
        return new ResolvedImage(Optional.empty(), List.of(line));
    }

    /** Adds the details to a new revision. Without fresh ones, those of the current revision stay if its image does. */
    Revision describe(Revision next, Optional<Revision> current, ImageChoice choice) {
        return details.or(() -> current
                .filter(known -> known.hasImageDetails() && hasSameImage(known, next.getTask(), next.getImageDigest())
                        && (choice == ImageChoice.IMAGE_CHOICE_KEEP || !next.getImageDigest().isEmpty()))
                .map(Revision::getImageDetails))
                .map(found -> next.toBuilder().setImageDetails(found).build())
                .orElse(next);
    }

    static boolean hasSameImage(Revision revision, TaskSpec task, String digest) {
        return revision.getImageDigest().equals(digest)
                && ImageName.same(revision.getTask().getContainer().getImage(), task.getContainer().getImage());
    }

    /** The revision with further platforms, if its image has since been built on other nodes. Narrowing would remove tasks that run. */
    Optional<Revision> widen(Revision current) {
        return details.filter(_ -> current.getImageDigest().isEmpty())
                .map(found -> ImageDetailsQuery.merge(current.getImageDetails(), found))
                .filter(merged -> merged.getPlatformsCount() > current.getImageDetails().getPlatformsCount())
                .map(merged -> current.toBuilder().setImageDetails(merged).build());
    }
}
