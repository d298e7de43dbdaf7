package dev.mure.docker;

import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageChoice;
import java.util.Optional;

/**
 * The image in a spec sent by a Docker client. Clients append the resolved digest to the tag; Mure keeps the tag in the
 * spec and stores the digest in the revision.
 *
 * @param name the image reference as it is stored
 * @param digest the digest that follows the tag; empty if there is none
 */
public record TaggedImage(String name, String digest, ImageChoice choice) {

    private static final String DIGEST_PREFIX = "sha256:";

    public static TaggedImage of(String image) {
        ImageName parts = ImageName.parse(image);
        String digest =
                parts.tag().flatMap(_ -> parts.digest()).filter(text -> text.startsWith(DIGEST_PREFIX)).orElse("");
        return digest.isEmpty()
                ? new TaggedImage(image, "", ImageChoice.IMAGE_CHOICE_UNSPECIFIED)
                : new TaggedImage(parts.withoutDigest().reference(), digest, ImageChoice.IMAGE_CHOICE_LOOK_UP);
    }

    /**
     * True if the client specified no digest. Swarm pulls such an image for each new task, so this is how clients
     * request the latest image.
     */
    public boolean isBare() {
        return digest.isEmpty() && name.indexOf('@') < 0;
    }

    /** Returns the image as shown to clients: with its digest, so that sending it back keeps the digest. */
    public static String pinned(String stored, String digest) {
        ImageName parts = ImageName.parse(stored);
        return digest.isEmpty() || parts.digest().isPresent()
                ? stored
                : new ImageName(parts.name(), Optional.of(parts.version()), Optional.of(digest)).reference();
    }

    /**
     * Returns the image for an update. The stored image is kept unless the client specifies a different image or a
     * digest.
     */
    public static TaggedImage forUpdate(String stored, String image) {
        if (image.equals(stored)) {
            return new TaggedImage(stored, "", ImageChoice.IMAGE_CHOICE_KEEP);
        }
        TaggedImage next = of(image);
        if (!ImageName.isSameImage(next.name, stored)) {
            return next;
        }
        return new TaggedImage(stored, next.digest,
                next.digest.isEmpty() ? ImageChoice.IMAGE_CHOICE_KEEP : ImageChoice.IMAGE_CHOICE_LOOK_UP);
    }
}
