package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonObject;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Resolves image names to digests, in the local engine and in the registry. */
public final class ImageDigests {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final int NOT_FOUND = 404;
    /** The driver status that identifies the containerd image store. */
    private static final String CONTAINERD_STORE = "io.containerd.snapshotter.v1";

    /**
     * Engines with an older API version query only the first mirror that responds, and never fall back to the registry.
     */
    private static final ApiVersion BEYOND_MIRRORS = new ApiVersion(1, 44);

    private final EngineConnection engine;
    private final DigestCache<List<ImagePlatform>> platforms = new DigestCache<>();

    public ImageDigests(EngineConnection engine) {
        this.engine = engine;
    }

    /**
     * Returns the engine's local image, with its registry digest if the engine has one; empty if the image is not
     * present.
     */
    public Optional<ImageName> present(ImageName image) throws Refused, ContainerRuntimeException, InterruptedException {
        return inspect(image).map(found -> exactly(image, found));
    }

    /**
     * Like {@link #findLocal}, but includes the digest only if other nodes can resolve it too. The containerd store
     * assigns a digest to every image, including local builds, so there the digest is trusted only if an agent pulled
     * the image.
     */
    public Optional<ImageName> presentForAll(ImageName image, PulledImages pulled)
            throws Refused, ContainerRuntimeException, InterruptedException {
        return inspect(image).map(found -> {
            ImageName exact = exactly(image, found);
            boolean anyHasDigest = exact.digest().equals(Optional.ofNullable(found.getId()));
            return anyHasDigest && pulled.all().stream().noneMatch(known -> known.image().equals(exact))
                    ? image
                    : exact;
        });
    }

    private static ImageName exactly(ImageName image, InspectImageResponse found) {
        return Objects.requireNonNullElse(found.getRepoDigests(), List.<String>of())
                .stream()
                .map(ImageName::parse)
                .filter(image::isOfRepository)
                .flatMap(known -> known.digest().stream())
                .findFirst()
                .map(image::pinnedTo)
                .orElse(image);
    }

    private Optional<InspectImageResponse> inspect(ImageName image)
            throws Refused, ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.call("inspect image " + image.reference(), ASK_LIMIT,
                    docker -> docker.inspectImageCmd(image.reference()).exec()));
        } catch (Refused e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Returns the digest that the tag currently has in the registry; empty if the engine has a local-only image of that
     * name. The local image is checked first, because a registry may have an unrelated image with the same name.
     *
     * @param timeout for the registry's response
     * @throws ContainerRuntimeException IMAGE if every node would get the same error, otherwise any other kind
     */
    public Optional<String> lookUp(RegistryAccess access, Duration limit) throws ContainerRuntimeException, InterruptedException {
        try {
            Optional<ImageName> present = present(access.image());
            if (present.isPresent() && cameFromNoRegistry(present.get(), access, limit)) {
                return Optional.empty();
            }
            return Optional.of(ask(access, access.image(), limit));
        } catch (Refused e) {
            ContainerRuntimeException failure = access.failure(e.reason());
            if (asksMirrorsOnly(access)) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "the mirror of a container engine that looks no further says: " + failure.reason(), e);
            }
            throw access.mayDifferElsewhere(e.reason())
                    ? new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, failure.reason(), e)
                    : failure;
        }
    }

    /**
     * Returns the platforms that the registry lists for an image with a digest. Engines list none for a single OCI
     * manifest.
     */
    List<ImagePlatform> platforms(RegistryAccess access, Duration limit) throws ContainerRuntimeException, InterruptedException {
        if (platforms.get(access.image()).isEmpty()) {
            try {
                String _ = ask(access, access.image(), limit);
            } catch (Refused e) {
                throw access.failure(e.reason());
            }
        }
        return platforms.get(access.image()).orElse(List.of());
    }

    /**
     * Returns true if this engine resolves the image only through its mirrors, so that a pull may succeed where the
     * lookup failed.
     */
    private boolean asksMirrorsOnly(RegistryAccess access) throws ContainerRuntimeException, InterruptedException {
        try {
            return access.isOfHub()
                    && engine.call("version", ASK_LIMIT, _ -> engine.version())
                            .filter(version -> version.has(BEYOND_MIRRORS)).isEmpty()
                    && engine.call("info", ASK_LIMIT, docker -> hasMirrors(docker.infoCmd().exec()));
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    private static boolean hasMirrors(Info info) {
        return info.getRegistryConfig() != null
                && info.getRegistryConfig().getMirrors() instanceof Collection<?> mirrors && !mirrors.isEmpty();
    }

    /**
     * In the containerd store local builds have digests too, so only a registry query can show whether the image came
     * from there.
     */
    private boolean cameFromNoRegistry(ImageName present, RegistryAccess access, Duration limit)
            throws Refused, ContainerRuntimeException, InterruptedException {
        if (present.digest().isEmpty()) {
            return true;
        }
        if (!engine.call("info", ASK_LIMIT, docker -> keepsImagesInContainerd(docker.infoCmd().exec()))) {
            return false;
        }
        try {
            String _ = ask(access, present, limit);
            return false;
        } catch (Refused e) {
            if (access.isUnknown(e.reason())) {
                return true;
            }
            throw e;
        }
    }

    private static boolean keepsImagesInContainerd(Info info) {
        return Objects.requireNonNullElse(info.getDriverStatuses(), List.<List<String>>of()).stream()
                .anyMatch(pair -> pair.contains(CONTAINERD_STORE));
    }

    private String ask(RegistryAccess access, ImageName image, Duration limit)
            throws Refused, ContainerRuntimeException, InterruptedException {
        record Answer(Optional<String> digest, Optional<Refused> refused) {}
        Answer answer = TimedCall.make("the registry of " + image.reference(), limit, () -> {
            try {
                return new Answer(Optional.of(engine.stream("look up " + image.reference(), Method.GET,
                        "/distribution/" + image.name() + (image.digest().isPresent() ? "@" : ":") + image.version()
                                + "/json",
                        access.headers(),
                        response -> digest(image, ImageJson.parse(response.getBody().readAllBytes())))),
                        Optional.empty());
            } catch (Refused e) {
                return new Answer(Optional.empty(), Optional.of(e));
            }
        });
        if (answer.refused().isPresent()) {
            throw answer.refused().get();
        }
        return answer.digest().orElseThrow();
    }

    private String digest(ImageName image, JsonObject answer) throws IOException {
        String digest = ImageJson.text(ImageJson.object(answer, "Descriptor"), "digest");
        if (digest.isEmpty()) {
            throw new IOException("the engine tells no digest");
        }
        platforms.put(image.pinnedTo(digest), ImageJson.platforms(ImageJson.objects(answer, "Platforms")));
        return digest;
    }
}
