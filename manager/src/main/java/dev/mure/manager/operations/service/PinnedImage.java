package dev.mure.manager.operations.service;

import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Optional;

/**
 * Pins a spec to a version of a pushed image, so that the content of a revision never changes. While a service's image
 * name stays the same, only an explicit request moves it between a registry and the pushed images.
 *
 * @param current the revision that the service runs; empty for a new service
 */
public record PinnedImage(ClusterState state, Optional<Revision> current) {

    /** Returns the spec with the pushed image that it is to run; with none if its image comes from elsewhere. */
    public ServiceSpec pin(ServiceSpec spec, ImageChoice choice, String clientDigest) {
        ContainerSpec container = spec.getTask().getContainer();
        ImageName name = ImageName.parse(container.getImage());
        if (name.digest().isPresent()) {
            // The digest stays in the name, which tells this service from one that follows the name.
            return withImage(spec, container.getImage(), PushedImages
                    .version(state, container.getImage(), name.digest().get()).map(PushedImages::digest).orElse(""));
        }
        return withImage(spec, container.getImage(), container.getPushedImage().isEmpty()
                ? choose(container.getImage(), choice, clientDigest)
                : container.getPushedImage());
    }

    /** Like {@link #pin}, for a spec that a client read and changed: the pin that it merely sent back is no request. */
    public ServiceSpec pinUpdate(ServiceSpec spec, ImageChoice choice, String clientDigest) {
        ContainerSpec container = spec.getTask().getContainer();
        if (current.filter(revision -> isPinned(revision.getTask())
                && PushedImages.isExactReference(container.getImage(), revision)).isPresent()) {
            return withImage(spec, currentContainer().getImage(), currentContainer().getPushedImage());
        }
        boolean echoed = container.getPushedImage().equals(currentContainer().getPushedImage());
        return pin(echoed ? withImage(spec, container.getImage(), "") : spec, choice, clientDigest);
    }

    /**
     * @param clientDigest the digest that a Docker client appended, which it may have resolved without the user's
     *     knowledge; empty if there is none
     */
    private String choose(String image, ImageChoice choice, String clientDigest) {
        boolean sameName = hasPushedName(image)
                || (current.isPresent() && ImageName.isSameImage(currentContainer().getImage(), image));
        if (sameName && (currentContainer().getPushedImage().isEmpty() || choice != ImageChoice.IMAGE_CHOICE_LOOK_UP)) {
            return currentContainer().getPushedImage();
        }
        if (PushedImages.version(state, image, clientDigest).isPresent()) {
            return clientDigest;
        }
        return sameName || clientDigest.isEmpty()
                ? PushedImages.newest(state, image).map(PushedImages::digest).orElse("")
                : "";
    }

    /** True if the service runs a pushed image of this name, whatever the digests. */
    private boolean hasPushedName(String image) {
        return !currentContainer().getPushedImage().isEmpty()
                && PushedImages.storedName(currentContainer().getImage()).equals(PushedImages.storedName(image));
    }

    /**
     * Rejects an unknown digest for a service that takes a pushed image by digest. The version was probably pruned, and
     * no registry has it.
     */
    public void requireKnownDigest(TaskSpec pinned) throws RejectedException {
        String image = pinned.getContainer().getImage();
        Optional<String> digest = ImageName.parse(image).digest();
        if (digest.isPresent() && !isPinned(pinned) && hasPushedName(image)
                && PushedImages.isNamedByDigest(current.orElseThrow().getTask())) {
            throw noSuchVersion(image, digest.get());
        }
    }

    private ContainerSpec currentContainer() {
        return current.orElseGet(Revision::getDefaultInstance).getTask().getContainer();
    }

    private static ServiceSpec withImage(ServiceSpec spec, String image, String pushedImage) {
        ContainerSpec container = spec.getTask().getContainer();
        if (container.getImage().equals(image) && container.getPushedImage().equals(pushedImage)) {
            return spec;
        }
        ServiceSpec.Builder pinned = spec.toBuilder();
        pinned.getTaskBuilder().getContainerBuilder().setImage(image).setPushedImage(pushedImage);
        return pinned.build();
    }

    public static boolean isPinned(TaskSpec task) {
        return !task.getContainer().getPushedImage().isEmpty();
    }

    /** Returns a warning if a spec that is not pinned has the name of a pushed image. */
    public static Optional<String> shadowWarning(ClusterState state, TaskSpec task) {
        String image = task.getContainer().getImage();
        return PushedImages.newest(state, image).map(pushed -> ImageName.parse(image).digest().isEmpty()
                ? "image " + image + " was pushed to the cluster, but the service keeps taking it from a registry: to"
                        + " switch, specify the image as " + pushed.getId()
                : "image " + pushed.getName()
                        + " was pushed to the cluster, but not with the specified digest, so nodes"
                        + " pull it from a registry: if none has it, push that build, or remove the digest");
    }

    /**
     * @throws RejectedException if the task spec pins a version that does not exist
     */
    static void requireExists(ClusterState state, TaskSpec task) throws RejectedException {
        if (isPinned(task) && PushedImages.pinnedBy(state, task).isEmpty()) {
            throw noSuchVersion(task.getContainer().getImage(), task.getContainer().getPushedImage());
        }
    }

    private static RejectedException noSuchVersion(String image, String digest) {
        return new RejectedException(RejectedException.Kind.NOT_FOUND,
                "pushed image " + ImageName.parse(image).withoutDigest().reference() + " has no version "
                        + SpecValidation.quote(digest) + ": 'mure image ls' lists the existing ones");
    }
}
