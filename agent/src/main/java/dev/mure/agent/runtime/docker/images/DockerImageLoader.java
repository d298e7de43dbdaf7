package dev.mure.agent.runtime.docker.images;

import com.google.gson.JsonObject;
import com.google.gson.JsonStreamParser;
import dev.mure.agent.error.CodedError;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FreeSpace;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.EngineImage;
import dev.mure.agent.runtime.images.BlobDigest;
import dev.mure.agent.runtime.images.ImageFiles;
import dev.mure.agent.runtime.images.ImageLoader;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ErrorReason.Code;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads pushed images into a Docker Engine. An image is found by a name that contains its config digest, because its
 * {@code Id} depends on the engine's image store. The user's name is never tagged: that would redirect the services
 * that take the same name from a registry.
 */
public final class DockerImageLoader implements ImageLoader {

    private static final Logger log = LoggerFactory.getLogger(DockerImageLoader.class);

    /** The top-level domain is reserved, so no registry can have this name. */
    private static final String REPOSITORY = "mure.invalid/pushed";
    /** The containerd image store reports this failure as ordinary output. */
    private static final String UNPACK_ERROR = "Error unpacking image";

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration REMOVE_TIMEOUT = Duration.ofMinutes(2);
    /** A load may take this long, plus the time for its size at {@link #MIN_BYTES_PER_SECOND}. */
    private static final Duration BASE_LOAD_TIMEOUT = Duration.ofMinutes(2);
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final EngineConnection engine;
    private final Function<DaemonInfo, Optional<Path>> imageDirectory;

    /** @param imageDirectory locates the engine's images; empty if they are not visible to this process */
    public DockerImageLoader(EngineConnection engine, Function<DaemonInfo, Optional<Path>> imageDirectory) {
        this.engine = engine;
        this.imageDirectory = imageDirectory;
    }

    /** Returns the name of a pushed image in the engine. */
    public static ImageName nameOf(String digest) {
        return ImageName.parse(REPOSITORY + ":" + BlobDigest.toHex(digest));
    }

    @Override
    public void load(ImageFiles image) throws ContainerRuntimeException, InterruptedException {
        int knownLayers = countKnownLayers(image);
        requireFreeSpace(image, knownLayers);
        Optional<String> error = load(image, knownLayers);
        if (error.isPresent() && knownLayers > 0) {
            // A prune may have removed the omitted layers in the meantime.
            log.debug("Loading image {} again with all layers: {}", image.digest(), error.get());
            error = load(image, 0);
        }
        if (error.isPresent()) {
            boolean _ = unload(image.digest()); // The containerd store has named the image even so.
            throw new ContainerRuntimeException(EngineErrors.classifyLoad(error.get()),
                    "the engine can't load the pushed image: " + error.get());
        }
    }

    /**
     * An engine writes each new layer twice: as an archive, and unpacked. The classic store then deletes the archive,
     * but the containerd store retains it.
     */
    private void requireFreeSpace(ImageFiles image, int knownLayers)
            throws ContainerRuntimeException, InterruptedException {
        Optional<Path> directory;
        try {
            directory = imageDirectory.apply(engine.query(QUERY_TIMEOUT).info());
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
        if (directory.isEmpty()) {
            return;
        }
        long needed = 2 * image.layers().stream().skip(knownLayers).mapToLong(ImageFiles.BlobFile::size).sum();
        long free = FreeSpace.of(directory.get()).bytes();
        if (needed > free) {
            String text = "no space left in " + directory.get() + " to load the pushed image: it needs "
                    + Math.ceilDiv(needed, 1 << 20) + " MiB, and " + (free >> 20)
                    + " MiB are free besides the reserve of " + (FreeSpace.RESERVE_BYTES >> 20) + " MiB";
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    new CodedError(Code.DISK_FULL, text));
        }
    }

    /** Returns the engine's error message, if any. */
    private Optional<String> load(ImageFiles image, int knownLayers)
            throws ContainerRuntimeException, InterruptedException {
        String operation = "load image " + image.digest();
        return TimedCall.run(operation, BASE_LOAD_TIMEOUT.plusSeconds(image.size() / MIN_BYTES_PER_SECOND), () -> {
            try (InputStream archive = LoadArchive.open(image, nameOf(image.digest()), knownLayers)) {
                return engine.upload(operation, "/images/load?quiet=1", Map.of("Content-Type", "application/x-tar"),
                        archive, response -> lastError(response.getBody()));
            } catch (EngineApiException e) {
                return Optional.of(e.reason());
            } catch (IOException e) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "can't read the pushed image: " + e.getMessage(), e);
            }
        });
    }

    private static Optional<String> lastError(InputStream response) {
        JsonStreamParser messages = new JsonStreamParser(new InputStreamReader(response, StandardCharsets.UTF_8));
        Optional<String> error = Optional.empty();
        while (messages.hasNext()) {
            if (messages.next() instanceof JsonObject message) {
                Optional<String> reported = PullProgress.error(message).or(() -> unpackError(message));
                error = reported.isPresent() ? reported : error;
            }
        }
        return error;
    }

    private static Optional<String> unpackError(JsonObject message) {
        return Optional.of(JsonView.lenient(message).string("stream").strip())
                .filter(text -> text.startsWith(UNPACK_ERROR));
    }

    /**
     * Counts the base layers that the image shares with a loaded image. Pulled images do not count, because the
     * containerd store has their layers under the digests of the compressed form.
     */
    private int countKnownLayers(ImageFiles image) throws ContainerRuntimeException, InterruptedException {
        List<String> layers = image.layers().stream().map(ImageFiles.BlobFile::digest).toList();
        int known = 0;
        for (String other : loaded()) {
            known = Math.max(known, commonPrefixLength(layers, layersOf(other)));
        }
        return known;
    }

    private static int commonPrefixLength(List<String> first, List<String> second) {
        int length = 0;
        while (length < first.size() && length < second.size() && first.get(length).equals(second.get(length))) {
            length++;
        }
        return length;
    }

    /** Returns the layers of a loaded image; none if it has just been removed. */
    private List<String> layersOf(String digest) throws ContainerRuntimeException, InterruptedException {
        String name = nameOf(digest).reference();
        try {
            return engine.query(QUERY_TIMEOUT).image(name).layers();
        } catch (EngineApiException e) {
            log.debug("Cannot inspect image {}", name, e);
            return List.of();
        }
    }

    @Override
    public Set<String> loaded() throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.query(QUERY_TIMEOUT).images(REPOSITORY).stream().flatMap(DockerImageLoader::digestsInNames)
                    .collect(Collectors.toSet());
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    private static Stream<String> digestsInNames(EngineImage image) {
        return image.tags().stream()
                .map(ImageName::parse)
                .filter(name -> name.name().equals(REPOSITORY))
                .map(name -> BlobDigest.fromHex(name.version()))
                .filter(BlobDigest::isValid);
    }

    @Override
    public boolean unload(String digest) throws ContainerRuntimeException, InterruptedException {
        String name = nameOf(digest).reference();
        try {
            // Never force the removal: that would delete the images of stopped containers.
            engine.run("remove image " + name, REMOVE_TIMEOUT, docker -> docker.removeImageCmd(name).exec());
            return true;
        } catch (EngineApiException e) {
            return switch (e.status()) {
                case NOT_FOUND -> true;
                case CONFLICT -> false;
                default -> throw EngineErrors.infrastructure(e);
            };
        }
    }
}
