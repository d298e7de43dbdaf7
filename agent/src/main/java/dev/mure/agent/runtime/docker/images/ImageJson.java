package dev.mure.agent.runtime.docker.images;

import dev.mure.agent.json.JsonView;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * Parses the JSON in which engines and registries describe images. The results are replicated to all managers,
 * so their size is bounded.
 */
public final class ImageJson {

    private static final int MAX_ENTRIES = 32;
    private static final int MAX_PATH_LENGTH = 256;
    private static final String NAME_PATTERN = "[a-z0-9_-]{1,32}";

    private ImageJson() {}

    /** Parses an image config, or the engine's inspect response for the image. */
    static ImageDetails details(JsonView config) {
        List<String> test = config.object("config").object("healthcheck").strings("test");
        return ImageDetails.newBuilder()
                .addAllPlatforms(platforms(Stream.of(config)))
                .addAllVolumes(volumes(config.object("config").object("volumes").names()))
                .setHealthCheck(!test.isEmpty() && !test.getFirst().equals("NONE"))
                .build();
    }

    /** Sorts and bounds the paths of VOLUME instructions. */
    public static List<String> volumes(Collection<String> paths) {
        return paths.stream()
                .filter(path -> path.length() <= MAX_PATH_LENGTH && path.chars().noneMatch(Character::isISOControl))
                .sorted()
                .limit(MAX_ENTRIES)
                .toList();
    }

    /** Parses the platforms of index entries, skipping attestation entries. */
    static List<ImagePlatform> platforms(Stream<JsonView> entries) {
        return entries
                .filter(entry -> entry.string("architecture").matches(NAME_PATTERN)
                        && entry.string("os").matches(NAME_PATTERN))
                .map(entry -> ImagePlatform.newBuilder()
                        .setArchitecture(entry.string("architecture"))
                        .setOs(entry.string("os"))
                        .build())
                .filter(platform -> !platform.getArchitecture().equals("unknown"))
                .distinct()
                .limit(MAX_ENTRIES)
                .toList();
    }
}
