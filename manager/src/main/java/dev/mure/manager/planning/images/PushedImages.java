package dev.mure.manager.planning.images;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.RegistryName;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.PushedImage;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds pushed images in the state. Each version of an image is one object, whose id is {@code NAME@DIGEST}. */
public final class PushedImages {

    private static final Pattern DEFAULT_PREFIX = Pattern.compile("^" + Pattern.quote(RegistryName.HUB) + "/");

    private PushedImages() {}

    /** Returns the name under which an image is stored: {@code app:latest} for all spellings of {@code app}. */
    public static String storedName(String reference) {
        String qualified = ImageName.parse(reference).withoutDigest().fullyQualified();
        String path = DEFAULT_PREFIX.matcher(qualified).replaceFirst("");
        return Stream.of(path.replaceFirst("^library/", ""), path)
                .filter(name -> ImageName.isSameImage(name, qualified))
                .findFirst()
                .orElse(qualified);
    }

    public static String id(String reference, String digest) {
        return storedName(reference) + '@' + digest;
    }

    public static NamedObject newVersion(String reference, ImageContent content, List<String> keeperIds) {
        return NamedObject.newBuilder()
                .setId(id(reference, content.getDigest()))
                .setName(storedName(reference))
                .setImage(PushedImage.newBuilder().setContent(content).addAllKeeperIds(keeperIds))
                .build();
    }

    /** Returns all versions of all images. Every image has a version that is not superseded. */
    public static List<NamedObject> all(ClusterState state) {
        return state.hasNamedObjects(KindCase.IMAGE) ? state.objects(KindCase.IMAGE) : List.of();
    }

    /** Returns the version that was last pushed under this name. A digest in the reference is ignored. */
    public static Optional<NamedObject> newest(ClusterState state, String reference) {
        return state.objectNamed(KindCase.IMAGE, storedName(reference));
    }

    public static Optional<NamedObject> version(ClusterState state, String reference, String digest) {
        return digest.isEmpty() ? Optional.empty() : state.object(id(reference, digest)).filter(NamedObject::hasImage);
    }

    /** Returns the version that a task spec pins; empty if it runs no pushed image. */
    public static Optional<NamedObject> pinnedBy(ClusterState state, TaskSpec task) {
        return version(state, task.getContainer().getImage(), task.getContainer().getPushedImage());
    }

    /** True if a task spec names a pushed version as {@code NAME@DIGEST}, so that no later push of the name affects it. */
    public static boolean isNamedByDigest(TaskSpec task) {
        return ImageName.parse(task.getContainer().getImage()).digest()
                .filter(task.getContainer().getPushedImage()::equals).isPresent();
    }

    /** Returns a revision's image with its digest, whether it was pushed or pulled; without one if none is recorded. */
    public static String exactReference(Revision revision) {
        ImageName name = ImageName.parse(revision.getTask().getContainer().getImage());
        return (digest(revision).isEmpty() ? name : name.pinnedTo(digest(revision))).reference();
    }

    /** True if a reference has a digest, and denotes the image that the revision runs. */
    public static boolean isExactReference(String reference, Revision revision) {
        return ImageName.parse(reference).digest().isPresent()
                && ImageName.isSameImage(reference, exactReference(revision));
    }

    public static String digest(NamedObject image) {
        return image.getImage().getContent().getDigest();
    }

    /** Returns the digest that identifies a revision's image for clients, whether it was pushed or pulled. */
    public static String digest(Revision revision) {
        String pushed = revision.getTask().getContainer().getPushedImage();
        return pushed.isEmpty() ? revision.getImageDigest() : pushed;
    }

    public static ImageDetails details(ImageContent content) {
        ImageDetails.Builder details = ImageDetails.newBuilder().addAllVolumes(content.getVolumesList())
                .setHealthCheck(content.getHealthCheck());
        return (content.hasPlatform() ? details.addPlatforms(content.getPlatform()) : details).build();
    }
}
