package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonObject;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.images.RegistryEndpoints.Endpoint;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds an image's platforms and volumes without pulling it. */
public final class ImageInspector {

    private static final Logger log = LoggerFactory.getLogger(ImageInspector.class);

    private final EngineConnection engine;
    private final ImageDigests digests;
    private final PulledImages pulled;
    private final DigestCache<ImageDetails> cache = new DigestCache<>();

    public ImageInspector(EngineConnection engine, ImageDigests digests, PulledImages pulled) {
        this.pulled = pulled;
        this.engine = engine;
        this.digests = digests;
    }

    /**
     * Describes an image from its registry if the name has a digest, otherwise from the engine's local copy.
     *
     * @return empty if the name has no digest and the engine does not have the image
     */
    public Optional<ImageDetails> describe(RegistryAccess access, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        if (image.digest().isEmpty()) {
            Optional<ImageDetails> own = local(image.reference(), limit);
            // The registry may have this tag for more platforms than the local copy's.
            return own.isPresent() && wasPulled(image)
                    ? own.map(copy -> copy.toBuilder().clearPlatforms().build())
                    : own;
        }
        Optional<ImageDetails> cached = cache.get(image);
        if (cached.isPresent()) {
            return cached;
        }
        Deadline end = Deadline.in(limit);
        // The engine's copy of an index has only one platform, so the list must come from the registry.
        List<ImagePlatform> platforms = digests.platforms(access, end.left());
        Optional<ImageDetails> config = local(image.reference(), end.left());
        if (config.isEmpty()) {
            config = remote(access, end.left());
        }
        ImageDetails.Builder details = config.map(ImageDetails::toBuilder).orElseGet(ImageDetails::newBuilder);
        if (!platforms.isEmpty()) {
            details.clearPlatforms().addAllPlatforms(platforms);
        }
        config.ifPresent(_ -> cache.put(image, details.build()));
        return Optional.of(details.build());
    }

    private boolean wasPulled(ImageName image) throws ContainerRuntimeException, InterruptedException {
        try {
            return digests.presentForAll(image, pulled).flatMap(ImageName::digest).isPresent();
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Describes the image that a container was created from. */
    public Optional<ImageDetails> ofContainer(String id, Duration limit) throws ContainerRuntimeException, InterruptedException {
        Optional<JsonObject> container = get("/containers/" + id + "/json", limit);
        return container.isEmpty() ? Optional.empty() : local(ImageJson.text(container.get(), "Image"), limit);
    }

    private Optional<ImageDetails> local(String image, Duration limit) throws ContainerRuntimeException, InterruptedException {
        return get("/images/" + image + "/json", limit).map(ImageJson::details);
    }

    /** Returns empty if only the engine can reach the registry. The first task then reports the volumes. */
    private Optional<ImageDetails> remote(RegistryAccess access, Duration limit) throws InterruptedException {
        try {
            return TimedCall.make("the registry of " + access.image().reference(), limit,
                    () -> fromAnyEndpoint(access, limit));
        } catch (ContainerRuntimeException e) {
            log.info("Cannot read the configuration of image {}: {}", access.image().reference(), e.reason());
            return Optional.empty();
        }
    }

    private Optional<ImageDetails> fromAnyEndpoint(RegistryAccess access, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        Optional<JsonObject> info = get("/info", limit);
        String reason = "the engine reaches the registry through a proxy";
        try {
            for (Endpoint endpoint : RegistryEndpoints.of(image.registry(), info.orElseGet(JsonObject::new))) {
                try {
                    return Optional.of(new RegistryClient(endpoint.url(), image,
                            access.login().filter(_ -> endpoint.getsLogin()),
                            RegistryTrust.OF_MACHINE.sockets(endpoint.url().getAuthority()), limit).details());
                } catch (IOException e) {
                    reason = e.toString();
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            reason = e.toString();
        }
        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.REGISTRY, reason);
    }

    private Optional<JsonObject> get(String path, Duration limit) throws ContainerRuntimeException, InterruptedException {
        return TimedCall.make("GET " + path, limit, () -> {
            try {
                return Optional.of(engine.stream("GET " + path, Method.GET, path,
                        response -> ImageJson.parse(response.getBody().readAllBytes())));
            } catch (Refused e) {
                return Optional.empty();
            }
        });
    }
}
