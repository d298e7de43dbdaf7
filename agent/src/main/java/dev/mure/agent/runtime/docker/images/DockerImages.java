package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Container;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.images.PulledImages.Pulled;
import dev.mure.node.registry.ImageName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Lists and removes the engine's images that this node's agent pulled. */
public final class DockerImages implements ImageStore {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final Duration REMOVE_LIMIT = Duration.ofMinutes(2);
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final EngineConnection engine;
    private final ImageDigests digests;
    private final PulledImages pulled;

    public DockerImages(EngineConnection engine, ImageDigests digests, PulledImages pulled) {
        this.engine = engine;
        this.digests = digests;
        this.pulled = pulled;
    }

    @Override
    public List<String> pulled() {
        return pulled.all().stream().map(each -> each.image().reference()).toList();
    }

    @Override
    public boolean remove(String image) throws ContainerRuntimeException, InterruptedException {
        Optional<Pulled> ours =
                pulled.all().stream().filter(each -> each.image().reference().equals(image)).findFirst();
        if (ours.isEmpty()) {
            return false;
        }
        try {
            Optional<Known> known = known(ours.get());
            if (known.isPresent()) {
                if (isInUse(known.get())) {
                    return false;
                }
                // Never force the removal: that would delete the images of stopped containers.
                engine.run("remove image " + known.get().name(), REMOVE_LIMIT,
                        docker -> docker.removeImageCmd(known.get().name()).exec());
            }
        } catch (Refused e) {
            if (e.status() == CONFLICT) {
                return false;
            }
            if (e.status() != NOT_FOUND) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.reason(), e);
            }
        }
        pulled.forget(ours.get());
        return true;
    }

    /**
     * An image that is present in the engine.
     *
     * @param name the reference to remove, chosen so that other users' references to the image remain
     */
    private record Known(String name, String id) {}

    private Optional<Known> known(Pulled ours) throws Refused, ContainerRuntimeException, InterruptedException {
        ImageName image = ours.image();
        String byDigest = image.name() + "@" + image.version();
        Optional<InspectImageResponse> found = inspect(byDigest);
        if (found.isPresent()) {
            // Remove by tag only if the pull created the tag and the tag still points to this image. Any other tags
            // keep the image in the engine.
            ImageName tagged = image.withoutDigest();
            boolean byTag = ours.byTag() && digests.present(tagged).equals(Optional.of(image));
            return Optional.of(new Known(byTag ? tagged.reference() : byDigest, id(found.get())));
        }
        // In the containerd image store, an image whose tag has moved to another image can be addressed only by its
        // digest.
        return inspect(image.version())
                .filter(nameless -> Objects.requireNonNullElse(nameless.getRepoTags(), List.of()).isEmpty())
                .map(nameless -> new Known(image.version(), id(nameless)));
    }

    private static String id(InspectImageResponse image) {
        return Objects.requireNonNull(image.getId());
    }

    private Optional<InspectImageResponse> inspect(String name) throws Refused, ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(
                    engine.call("inspect image " + name, ASK_LIMIT, docker -> docker.inspectImageCmd(name).exec()));
        } catch (Refused e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Includes stopped containers, because `docker start` needs the image. */
    private boolean isInUse(Known image) throws Refused, ContainerRuntimeException, InterruptedException {
        return engine.call("list containers", ASK_LIMIT, docker -> docker.listContainersCmd().withShowAll(true).exec())
                .stream()
                .map(Container::getImageId)
                .anyMatch(image.id()::equals);
    }
}
