package dev.mure.agent.runtime.docker.images;

import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.images.RegistryEndpoints.Endpoint;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.trust.SystemTrust;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds an image's platforms and volumes without pulling it. */
public final class ImageInspector {

    private static final Logger log = LoggerFactory.getLogger(ImageInspector.class);

    /** Has a directory of {@code *.crt} files per registry. */
    private static final Path ENGINE_CERTIFICATES = Path.of("/etc/docker/certs.d");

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
     * @return empty if the name has no digest and the engine lacks the image or its configuration
     */
    public Optional<ImageDetails> describe(RegistryAccess access, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        if (image.digest().isEmpty()) {
            Optional<ImageDetails> localDetails = inspectLocal(image.reference(), timeout);
            // The registry may have this tag for more platforms than the local copy's.
            return localDetails.isPresent() && wasPulled(image)
                    ? localDetails.map(copy -> copy.toBuilder().clearPlatforms().build())
                    : localDetails;
        }
        Optional<ImageDetails> cached = cache.get(image);
        if (cached.isPresent()) {
            return cached;
        }
        Deadline deadline = Deadline.after(timeout);
        // The engine's copy of an index has only one platform, so the list must come from the registry.
        List<ImagePlatform> platforms = digests.platforms(access, deadline.remaining());
        Optional<ImageDetails> config = inspectLocal(image.reference(), deadline.remaining());
        if (config.isEmpty()) {
            config = fetchRemote(access, deadline.remaining());
        }
        ImageDetails.Builder details = config.map(ImageDetails::toBuilder)
                .orElseGet(() -> ImageDetails.newBuilder().setConfigurationUnknown(true));
        if (!platforms.isEmpty()) {
            details.clearPlatforms().addAllPlatforms(platforms);
        }
        config.ifPresent(_ -> cache.put(image, details.build()));
        return Optional.of(details.build());
    }

    private boolean wasPulled(ImageName image) throws ContainerRuntimeException, InterruptedException {
        try {
            return digests.findLocalPortable(image, pulled).flatMap(ImageName::digest).isPresent();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Describes the image that a container was created from. */
    public Optional<ImageDetails> describeImageOf(String id, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        Optional<JsonView> container = get("/containers/" + id + "/json", timeout);
        return container.isEmpty()
                ? Optional.empty()
                : inspectLocal(container.get().string("Image"), timeout);
    }

    private Optional<ImageDetails> inspectLocal(String image, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        // The containerd store may report an empty configuration for an image that shares a layer (moby#51629).
        return get("/images/" + image + "/json", timeout)
                .filter(inspection -> !inspection.string("Os").isEmpty())
                .map(ImageJson::details);
    }

    /** Returns empty if only the engine can reach the registry. The first task then reports the volumes. */
    private Optional<ImageDetails> fetchRemote(RegistryAccess access, Duration timeout) throws InterruptedException {
        try {
            return TimedCall.run("the registry of " + access.image().reference(), timeout,
                    () -> fetchFromAnyEndpoint(access, timeout));
        } catch (ContainerRuntimeException e) {
            log.info("Cannot read the configuration of image {}: {}", access.image().reference(), e.reason());
            return Optional.empty();
        }
    }

    private Optional<ImageDetails> fetchFromAnyEndpoint(RegistryAccess access, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        ImageName image = access.image();
        Optional<JsonView> info = get("/info", timeout);
        String reason = "the engine reaches the registry through a proxy";
        try {
            for (Endpoint endpoint : RegistryEndpoints.of(image.registry(), info.orElse(JsonView.EMPTY))) {
                try {
                    return Optional.of(new RegistryClient(endpoint.url(), image,
                            access.login().filter(_ -> endpoint.sendLogin()),
                            socketFactory(endpoint.url().getAuthority()), timeout).fetchDetails());
                } catch (IOException e) {
                    reason = e.toString();
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            reason = e.toString();
        }
        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.REGISTRY, reason);
    }

    /** Trusts the CAs that the engine trusts for a registry, in addition to the host's. */
    private static SSLSocketFactory socketFactory(String registry) throws IOException {
        List<Path> files = new ArrayList<>();
        if (Files.isDirectory(ENGINE_CERTIFICATES.resolve(registry))) {
            try (DirectoryStream<Path> certificates =
                    Files.newDirectoryStream(ENGINE_CERTIFICATES.resolve(registry), "*.crt")) {
                certificates.forEach(files::add);
            }
        }
        files.removeIf(file -> !Files.isReadable(file));
        List<Certificate> roots = new ArrayList<>(SystemTrust.LOCAL.roots());
        for (Path file : files) {
            try (InputStream in = Files.newInputStream(file)) {
                roots.addAll(CertificateFactory.getInstance("X.509").generateCertificates(in));
            } catch (GeneralSecurityException e) {
                throw new IOException("can't load the certificates for " + registry + ": " + e.getMessage(), e);
            }
        }
        return SystemTrust.contextTrusting(roots).getSocketFactory();
    }

    private Optional<JsonView> get(String path, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.get("GET " + path, timeout, path, JsonView::lenient));
        } catch (EngineApiException e) {
            return Optional.empty();
        }
    }
}
