package dev.mure.docker;

import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageChoice;
import java.util.Optional;

/**
 * The image of a spec that a client sends. Clients write the digest that they were told behind the tag; here the tag stays in the spec and the
 * digest is the revision's.
 *
 * @param name as it is stored
 * @param digest empty where there is none behind a tag
 */
public record TaggedImage(String name, String digest, ImageChoice choice) {

    private static final String DIGEST = "sha256:";

    public static TaggedImage of(String image) {
        ImageName parts = ImageName.parse(image);
        String digest = parts.tag().flatMap(_ -> parts.digest()).filter(text -> text.startsWith(DIGEST)).orElse("");
        return digest.isEmpty()
                ? new TaggedImage(image, "", ImageChoice.IMAGE_CHOICE_UNSPECIFIED)
                : new TaggedImage(parts.withoutDigest().reference(), digest, ImageChoice.IMAGE_CHOICE_LOOK_UP);
    }

    /** Whether the client named no digest. A swarm pulls such an image for each new task, so this is how clients ask for the newest one. */
    public boolean isBare() {
        return digest.isEmpty() && name.indexOf('@') < 0;
    }

    /** The image as clients are shown it, so that sending it back keeps the digest. */
    public static String pinned(String stored, String digest) {
        ImageName parts = ImageName.parse(stored);
        return digest.isEmpty() || parts.digest().isPresent()
                ? stored
                : new ImageName(parts.name(), Optional.of(parts.version()), Optional.of(digest)).reference();
    }

    /** One that stays what it is if the client does not say otherwise. */
    public static TaggedImage inPlaceOf(String stored, String image) {
        if (image.equals(stored)) {
            return new TaggedImage(stored, "", ImageChoice.IMAGE_CHOICE_KEEP);
        }
        TaggedImage next = of(image);
        if (!ImageName.same(next.name, stored)) {
            return next;
        }
        return new TaggedImage(stored, next.digest,
                next.digest.isEmpty() ? ImageChoice.IMAGE_CHOICE_KEEP : ImageChoice.IMAGE_CHOICE_LOOK_UP);
    }
}
