package dev.mure.docker;

import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageChoice;

/**
 * The image of a spec that a client sends. Clients write the digest that they were told behind the tag; here the tag stays in the spec and the
 * digest is the revision's. What was not looked up for them is not looked up later either.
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
