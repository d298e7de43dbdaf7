package dev.mure.agent.runtime.docker.images;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineImage;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.agent.runtime.docker.images.PulledImages.Pulled;
import dev.mure.node.registry.ImageName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lists and removes the engine's images that this node's agent pulled. */
public final class DockerImages implements ImageStore {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration REMOVE_TIMEOUT = Duration.ofMinutes(2);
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
        return pulled.all().stream().map(entry -> entry.image().reference()).toList();
    }

    @Override
    public boolean remove(String image) throws ContainerRuntimeException, InterruptedException {
        Optional<Pulled> pulledImage =
                pulled.all().stream().filter(entry -> entry.image().reference().equals(image)).findFirst();
        if (pulledImage.isEmpty()) {
            return false;
        }
        try {
            Optional<LocalImage> localImage = findLocal(pulledImage.get());
            if (localImage.isPresent()) {
                if (isInUse(localImage.get())) {
                    return false;
                }
                // Never force the removal: that would delete the images of stopped containers.
                engine.run("remove image " + localImage.get().name(), REMOVE_TIMEOUT,
                        docker -> docker.removeImageCmd(localImage.get().name()).exec());
            }
        } catch (EngineApiException e) {
            if (e.status() == CONFLICT) {
                return false;
            }
            if (e.status() != NOT_FOUND) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.reason(), e);
            }
        }
        pulled.remove(pulledImage.get());
        return true;
    }

    /**
     * An image that is present in the engine.
     *
     * @param name the reference to remove, chosen so that other users' references to the image remain
     */
    private record LocalImage(String name, String id) {}

    private Optional<LocalImage> findLocal(Pulled pulledImage)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        ImageName image = pulledImage.image();
        String byDigest = image.name() + "@" + image.version();
        Optional<EngineImage> inspected = inspect(byDigest);
        if (inspected.isPresent()) {
            // Remove by tag only if the pull created the tag and the tag still points to this image. Any other tags
            // keep the image in the engine.
            ImageName tagged = image.withoutDigest();
            boolean byTag = pulledImage.byTag() && digests.findLocal(tagged).equals(Optional.of(image));
            return Optional.of(new LocalImage(byTag ? tagged.reference() : byDigest, inspected.get().id()));
        }
        // In the containerd image store, an image whose tag has moved to another image can be addressed only by its
        // digest.
        return inspect(image.version())
                .filter(untagged -> untagged.tags().isEmpty())
                .map(untagged -> new LocalImage(image.version(), untagged.id()));
    }

    private Optional<EngineImage> inspect(String name)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.query(QUERY_TIMEOUT).image(name));
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Includes stopped containers, because `docker start` needs the image. */
    private boolean isInUse(LocalImage image)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.query(QUERY_TIMEOUT).allContainers(Map.of()).stream()
                .map(ListedContainer::imageId)
                .anyMatch(image.id()::equals);
    }
}
