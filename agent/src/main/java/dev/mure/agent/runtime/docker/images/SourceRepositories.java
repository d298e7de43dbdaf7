package dev.mure.agent.runtime.docker.images;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.node.registry.ImageName;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * Reads the containerd image store's record of the repositories that an image was pulled from or pushed to. That store
 * gives local builds a repository digest too, so the digest is no evidence of a registry.
 */
final class SourceRepositories {

    /** The first version whose inspection reports the record. Older engines reveal it only in an export. */
    private static final ApiVersion IDENTITY_VERSION = new ApiVersion(1, 53);
    /** Followed by a registry's host. The value is a comma-separated list of repository paths. */
    private static final String SOURCE_ANNOTATION = "containerd.io/distribution.source.";
    private static final int BAD_REQUEST = 400;

    private final EngineConnection engine;

    SourceRepositories(EngineConnection engine) {
        this.engine = engine;
    }

    /**
     * Returns true if a local image has been in the repository that its name refers to.
     *
     * @param image must have a digest
     */
    boolean isFromRegistry(ImageName image, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        List<String> repositories = TimedCall.run("find the image's origin", timeout, () -> {
            try {
                return repositories(image.digest().orElseThrow());
            } catch (EngineApiException e) {
                throw EngineErrors.infrastructure(e);
            }
        });
        // The record omits the registry's port.
        ImageName expected = ImageName.parse(image.registry().replaceFirst(":\\d+$", "") + '/' + image.path());
        return repositories.stream().map(ImageName::parse).anyMatch(expected::hasSameRepository);
    }

    private List<String> repositories(String id)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        try {
            return engine.getWithVersion("inspect image " + id, IDENTITY_VERSION, "/images/" + id + "/json",
                    response -> parseIdentity(JsonView.parse(response.getBody().readAllBytes())));
        } catch (EngineApiException e) {
            if (e.status() != BAD_REQUEST) {
                throw e;
            }
        }
        return engine.stream("export image " + id, Method.GET, "/images/" + id + "/get",
                response -> parseIndex(readIndex(response.getBody())));
    }

    private static List<String> parseIdentity(JsonView inspection) {
        return inspection.object("Identity").objects("Pull").stream()
                .map(pull -> pull.string("Repository"))
                .toList();
    }

    private static JsonView readIndex(InputStream export) throws IOException {
        TarArchiveInputStream archive = new TarArchiveInputStream(export);
        for (TarArchiveEntry entry = archive.getNextEntry(); entry != null; entry = archive.getNextEntry()) {
            if (entry.getName().equals("index.json")) {
                return JsonView.parse(archive.readAllBytes());
            }
        }
        throw new IOException("the export has no index.json");
    }

    private static List<String> parseIndex(JsonView index) {
        List<String> repositories = new ArrayList<>();
        for (JsonView manifest : index.objects("manifests")) {
            JsonView annotations = manifest.object("annotations");
            for (String key : annotations.names()) {
                if (key.startsWith(SOURCE_ANNOTATION)) {
                    for (String path : annotations.string(key).split(",")) {
                        repositories.add(key.substring(SOURCE_ANNOTATION.length()) + '/' + path);
                    }
                }
            }
        }
        return repositories;
    }
}
