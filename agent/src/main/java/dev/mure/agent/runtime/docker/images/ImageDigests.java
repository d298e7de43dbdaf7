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

/** Finds out which image exactly a name means: on this machine, and in its registry. */
public final class ImageDigests {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final int NOT_FOUND = 404;
    /** By which an engine says that containerd keeps its images. */
    private static final String CONTAINERD_STORE = "io.containerd.snapshotter.v1";

    /** Older engines ask the first mirror that answers, and nobody else. */
    private static final ApiVersion BEYOND_MIRRORS = new ApiVersion(1, 44);

    private final EngineConnection engine;
    private final DigestCache<List<ImagePlatform>> platforms = new DigestCache<>();

    public ImageDigests(EngineConnection engine) {
        this.engine = engine;
    }

    /** The image that the engine has, with the registry's digest if it knows one; empty when it does not have it. */
    public Optional<ImageName> present(ImageName image) throws Refused, ContainerRuntimeException, InterruptedException {
        return inspect(image).map(found -> exactly(image, found));
    }

    /**
     * The same with a digest only if other nodes can know it too. Containerd's store gives one to every image, also to those that were built
     * here: of these it is sure of what an agent pulled.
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
     * What the registry says that the tag means now; empty if the engine has an image of that name that came from no registry. It is looked
     * for first: a registry may have a stranger's image of the same name.
     *
     * @param limit for the registry's answer
     * @throws ContainerRuntimeException IMAGE when every node would hear the same, else any other kind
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

    /** The platforms of an image with a digest, as its registry lists them. Engines list none for a single OCI manifest. */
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

    /** Whether a pull may find what this engine says is not there. */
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

    /** With containerd's store local builds have digests too: only the registry knows whether it is one of its own. */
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
