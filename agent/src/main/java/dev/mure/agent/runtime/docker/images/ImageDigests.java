package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.EngineImage;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ImageFound;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Resolves image names to digests, in the local engine and in the registry. */
public final class ImageDigests {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final int NOT_FOUND = 404;
    private static final ImageFound BY_NAME = ImageFound.getDefaultInstance();

    /**
     * Engines with an older API version query only the first mirror that responds, and never fall back to the registry.
     */
    private static final ApiVersion MIRROR_FALLBACK_VERSION = new ApiVersion(1, 44);

    private final EngineConnection engine;
    private final SourceRepositories sources;
    private final DigestCache<List<ImagePlatform>> platforms = new DigestCache<>();

    public ImageDigests(EngineConnection engine) {
        this.engine = engine;
        this.sources = new SourceRepositories(engine);
    }

    /**
     * Returns the engine's local image, with its registry digest if the engine has one; empty if the image is not
     * present.
     */
    public Optional<ImageName> findLocal(ImageName image)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect(image).map(inspected -> withRepoDigest(image, inspected));
    }

    /**
     * Like {@link #findLocal}, but includes the digest only if other nodes can resolve it too. The containerd store
     * assigns a digest to every image, including local builds, so there the digest is trusted only if an agent pulled
     * the image.
     */
    public Optional<ImageName> findLocalPortable(ImageName image, PulledImages pulled)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return inspect(image).map(inspected -> {
            ImageName pinned = withRepoDigest(image, inspected);
            boolean digestIsImageId = pinned.digest().equals(Optional.of(inspected.id()));
            return digestIsImageId && pulled.all().stream().noneMatch(candidate -> candidate.image().equals(pinned))
                    ? image
                    : pinned;
        });
    }

    private static ImageName withRepoDigest(ImageName image, EngineImage inspected) {
        return inspected.digests().stream()
                .map(ImageName::parse)
                .filter(image::hasSameRepository)
                .flatMap(candidate -> candidate.digest().stream())
                .findFirst()
                .map(image::pinnedTo)
                .orElse(image);
    }

    private Optional<EngineImage> inspect(ImageName image)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.query(QUERY_TIMEOUT).image(image.reference()));
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Returns the digest that the tag currently has in the registry; none if the engine has a local-only image of that
     * name. The local image is checked first, because a registry may have an unrelated image with the same name.
     *
     * @param timeout for the registry's response
     * @throws ContainerRuntimeException IMAGE if every node would get the same error, otherwise any other kind
     */
    public ImageFound resolveDigest(RegistryAccess access, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        try {
            Optional<ImageName> localImage = findLocal(access.image());
            Optional<ImageFound> localOnly =
                    localImage.isPresent() ? findLocalOnly(localImage.get(), access, deadline) : Optional.empty();
            if (localOnly.isPresent()) {
                return localOnly.get();
            }
            return ImageFound.newBuilder().setDigest(queryRegistry(access, access.image(), timeout)).build();
        } catch (EngineApiException e) {
            ContainerRuntimeException failure = access.toException(e.reason());
            if (queriesMirrorsOnly(access)) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "the container engine queries only its mirror, which reports: " + failure.reason(), e);
            }
            throw access.maySucceedElsewhere(e.reason())
                    ? new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, failure.error(), e)
                    : failure;
        }
    }

    /** Returns the registry's error for the image's manifest; empty if there is none, or no response. */
    Optional<String> lookupError(RegistryAccess access) throws InterruptedException {
        try {
            String _ = queryRegistry(access, access.image(), QUERY_TIMEOUT);
            return Optional.empty();
        } catch (EngineApiException e) {
            return Optional.of(e.reason());
        } catch (ContainerRuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the platforms that the registry lists for an image with a digest. Engines list none for a single OCI
     * manifest.
     */
    List<ImagePlatform> platforms(RegistryAccess access, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        if (platforms.get(access.image()).isEmpty()) {
            try {
                String _ = queryRegistry(access, access.image(), timeout);
            } catch (EngineApiException e) {
                throw access.toException(e.reason());
            }
        }
        return platforms.get(access.image()).orElse(List.of());
    }

    /**
     * Returns true if this engine resolves the image only through its mirrors, so that a pull may succeed where the
     * lookup failed.
     */
    private boolean queriesMirrorsOnly(RegistryAccess access) throws ContainerRuntimeException, InterruptedException {
        try {
            return access.isDockerHub()
                    && engine.call("version", QUERY_TIMEOUT, _ -> engine.version())
                            .filter(version -> version.isAtLeast(MIRROR_FALLBACK_VERSION)).isEmpty()
                    && engine.query(QUERY_TIMEOUT).info().hasMirrors();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /**
     * Returns the lookup's result if the local image came from no registry, otherwise empty. In the containerd store
     * local builds have digests too. A registry that has the digest proves that the image is not local-only. The
     * reverse does not hold: the registry may have deleted the image, or may deny access to it.
     */
    private Optional<ImageFound> findLocalOnly(ImageName localImage, RegistryAccess access, Deadline deadline)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        if (localImage.digest().isEmpty()) {
            return Optional.of(BY_NAME);
        }
        if (!engine.query(QUERY_TIMEOUT).info().usesContainerdStore()) {
            return Optional.empty();
        }
        try {
            String _ = queryRegistry(access, localImage, deadline.remaining());
            return Optional.empty();
        } catch (EngineApiException e) {
            if (!access.isImageUnknown(e.reason())) {
                throw e;
            }
            if (!RegistryAccess.isDenied(e.reason())) {
                return compareWithTag(localImage, access, deadline);
            }
        }
        // Official images are public, so the repository of a name such as app:1 does not exist.
        if (access.hasOfficialName()) {
            return Optional.of(BY_NAME);
        }
        String conflict = "the registry denies access to " + access.image().reference();
        return isFromRegistry(localImage, deadline, conflict, "log in and pass --with-registry-auth")
                ? Optional.empty()
                : Optional.of(BY_NAME);
    }

    /** Continues {@link #findLocalOnly} for a local image whose digest the registry does not have. */
    private Optional<ImageFound> compareWithTag(ImageName localImage, RegistryAccess access, Deadline deadline)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        String digest;
        try {
            digest = queryRegistry(access, access.image(), deadline.remaining());
        } catch (EngineApiException e) {
            if (access.isImageUnknown(e.reason())) {
                return Optional.of(BY_NAME);
            }
            throw e;
        }
        String conflict = access.image().reference() + " differs between a node and the registry";
        if (isFromRegistry(localImage, deadline, conflict, "use " + access.image().pinnedTo(digest).reference())) {
            return Optional.empty();
        }
        // The store does not record every origin, so this may be an outdated copy, about which the manager warns.
        return Optional.of(ImageFound.newBuilder().setShadowedDigest(digest).build());
    }

    /**
     * @param conflict the reason why the origin matters, for the error message
     * @param remedy the way to get the registry's image, for the error message
     * @throws ContainerRuntimeException IMAGE if the origin is unknown, because either image may be the wrong one
     */
    private boolean isFromRegistry(ImageName localImage, Deadline deadline, String conflict, String remedy)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return sources.isFromRegistry(localImage, deadline.remaining());
        } catch (ContainerRuntimeException e) {
            String message = conflict + ", and the node cannot tell whether its image is a local build (" + e.reason()
                    + "): " + remedy + " for the registry's image, or skip the lookup for the node's";
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, message, e);
        }
    }

    private String queryRegistry(RegistryAccess access, ImageName image, Duration timeout)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        record Result(Optional<String> digest, Optional<EngineApiException> error) {}
        Result result = TimedCall.run("the registry of " + image.reference(), timeout, () -> {
            try {
                return new Result(Optional.of(engine.stream("look up " + image.reference(), Method.GET,
                        "/distribution/" + image.name() + (image.digest().isPresent() ? "@" : ":") + image.version()
                                + "/json",
                        access.headers(),
                        response -> digest(image, JsonView.parse(response.getBody().readAllBytes())))),
                        Optional.empty());
            } catch (EngineApiException e) {
                return new Result(Optional.empty(), Optional.of(e));
            }
        });
        if (result.error().isPresent()) {
            throw result.error().get();
        }
        return result.digest().orElseThrow();
    }

    private String digest(ImageName image, JsonView result) throws IOException {
        String digest = result.object("Descriptor").string("digest");
        if (digest.isEmpty()) {
            throw new IOException("the engine returned no digest");
        }
        platforms.put(image.pinnedTo(digest), ImageJson.platforms(result.objects("Platforms").stream()));
        return digest;
    }
}
