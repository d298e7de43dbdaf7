package dev.mure.agent.runtime.docker.images;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Parses the JSON in which engines and registries describe images. Keys are matched case-insensitively, because engines
 * capitalize the keys of the OCI format. The results are replicated to all managers, so their size is bounded.
 */
public final class ImageJson {

    private static final int MAX_ENTRIES = 32;
    private static final int MAX_PATH_LENGTH = 256;
    private static final String NAME_PATTERN = "[a-z0-9_-]{1,32}";

    private ImageJson() {}

    static JsonObject parse(byte[] json) throws IOException {
        try {
            if (JsonParser.parseString(new String(json, StandardCharsets.UTF_8)) instanceof JsonObject object) {
                return object;
            }
        } catch (JsonParseException e) {
            throw new IOException("the response is not JSON: " + e.getMessage(), e);
        }
        throw new IOException("the response is not a JSON object");
    }

    /** Parses an image config, or the engine's inspect response for the image. */
    static ImageDetails details(JsonObject config) {
        List<String> test = strings(object(object(config, "config"), "healthcheck"), "test");
        return ImageDetails.newBuilder()
                .addAllPlatforms(platforms(Stream.of(config)))
                .addAllVolumes(volumes(object(object(config, "config"), "volumes").keySet()))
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
    static List<ImagePlatform> platforms(Stream<JsonObject> entries) {
        return entries
                .filter(entry -> string(entry, "architecture").matches(NAME_PATTERN)
                        && string(entry, "os").matches(NAME_PATTERN))
                .map(entry -> ImagePlatform.newBuilder()
                        .setArchitecture(string(entry, "architecture"))
                        .setOs(string(entry, "os"))
                        .build())
                .filter(platform -> !platform.getArchitecture().equals("unknown"))
                .distinct()
                .limit(MAX_ENTRIES)
                .toList();
    }

    static String string(JsonObject json, String key) {
        return member(json, key).filter(JsonPrimitive.class::isInstance).map(JsonElement::getAsString).orElse("");
    }

    static JsonObject object(JsonObject json, String key) {
        return member(json, key).filter(JsonObject.class::isInstance).map(JsonObject.class::cast)
                .orElseGet(JsonObject::new);
    }

    static Stream<JsonObject> objects(JsonObject json, String key) {
        return elements(json, key).filter(JsonObject.class::isInstance).map(JsonObject.class::cast);
    }

    static List<String> strings(JsonObject json, String key) {
        return elements(json, key).filter(JsonPrimitive.class::isInstance).map(JsonElement::getAsString).toList();
    }

    private static Stream<JsonElement> elements(JsonObject json, String key) {
        return member(json, key).filter(JsonArray.class::isInstance).stream()
                .flatMap(array -> array.getAsJsonArray().asList().stream());
    }

    private static Optional<JsonElement> member(JsonObject json, String key) {
        return json.entrySet().stream().filter(entry -> entry.getKey().equalsIgnoreCase(key)).map(Map.Entry::getValue)
                .findFirst();
    }
}
