package dev.mure.docker;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.mure.node.NodeAddress;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A type in Docker's API. Normalizes JSON the way a Go decode and encode round trip does: keys get their canonical case
 * and order, unknown keys and empty values are dropped, and values of the wrong type are rejected. Equal values
 * therefore serialize identically.
 *
 * @param zero Go's zero value, used in place of an absent value
 */
record GoType(JsonElement zero, Decoder decoder) {

    static final GoType STRING = new GoType(new JsonPrimitive(""),
            (json, path) -> new JsonPrimitive(JsonValues.string(json, path)));
    /** An enum value, normalized to lower case. */
    static final GoType ENUM = new GoType(new JsonPrimitive(""),
            (json, path) -> new JsonPrimitive(JsonValues.string(json, path).toLowerCase(Locale.ROOT)));
    static final GoType BYTES = new GoType(new JsonPrimitive(""), GoType::base64);
    static final GoType BOOLEAN = new GoType(new JsonPrimitive(false),
            (json, path) -> new JsonPrimitive(JsonValues.bool(json, path)));
    static final GoType NUMBER = new GoType(new JsonPrimitive(0L),
            (json, path) -> new JsonPrimitive(JsonValues.number(json, path, Long.MIN_VALUE, Long.MAX_VALUE)));
    static final GoType UNSIGNED = new GoType(new JsonPrimitive(0L),
            (json, path) -> new JsonPrimitive(JsonValues.number(json, path, 0, Long.MAX_VALUE)));
    static final GoType RATIO = new GoType(new JsonPrimitive(0L), GoType::ratio);
    static final GoType STRING_LIST = listOf(STRING);
    /** Client 29 fails a whole response for one address that it cannot parse. */
    static final GoType IP = new GoType(new JsonPrimitive(""),
            (json, path) -> new JsonPrimitive(NodeAddress.strictIp(JsonValues.string(json, path))));
    static final GoType LABELS = new GoType(new JsonObject(), GoType::labels);

    /** Normalizes a non-null value. */
    interface Decoder {
        JsonElement decode(JsonElement json, String path) throws InvalidFieldException;
    }

    /** A field of a struct. */
    record Field(String name, GoType type, Presence presence, JsonElement defaultValue) {}

    /** Determines when a field is written. */
    enum Presence {
        UNLESS_EMPTY, IF_SET, ALWAYS
    }

    /** Returns a field that is omitted when empty, like Go's {@code omitempty}. */
    static Field omitEmpty(String name, GoType type) {
        return new Field(name, type, Presence.UNLESS_EMPTY, JsonNull.INSTANCE);
    }

    /** Returns a field that is written whenever it is set, even to an empty value. */
    static Field pointer(String name, GoType type) {
        return new Field(name, type, Presence.IF_SET, JsonNull.INSTANCE);
    }

    /** Returns a field that is written as null when it is not set. */
    static Field nullable(String name, GoType type) {
        return new Field(name, type, Presence.ALWAYS, JsonNull.INSTANCE);
    }

    /** Returns a field that is written even when it is empty. */
    static Field always(String name, GoType type) {
        return new Field(name, type, Presence.ALWAYS, type.zero);
    }

    /** Returns an enum field with a default for when no value was sent. */
    static Field enumWithDefault(String name, String defaultValue) {
        return new Field(name, ENUM, Presence.ALWAYS, new JsonPrimitive(defaultValue));
    }

    /** Returns an unsigned number field with an explicit default, because its absence does not mean 0. */
    static Field numberWithDefault(String name, long defaultValue) {
        return new Field(name, UNSIGNED, Presence.ALWAYS, new JsonPrimitive(defaultValue));
    }

    static GoType listOf(GoType element) {
        return new GoType(new JsonArray(), (json, path) -> {
            JsonArray list = new JsonArray();
            for (JsonElement item : JsonValues.array(json, path)) {
                list.add(element.normalize(item, path));
            }
            return list;
        });
    }

    static GoType struct(Field... declared) {
        List<Field> fields = List.of(declared);
        Map<String, String> canonicalNames = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        fields.forEach(field -> canonicalNames.put(field.name, field.name));
        Set<String> names = Set.copyOf(canonicalNames.keySet());
        return new GoType(new JsonObject(), (json, path) -> {
            Map<String, JsonElement> input = new HashMap<>();
            for (Map.Entry<String, JsonElement> entry : JsonValues.object(json, path).entrySet()) {
                String key = entry.getKey();
                input.put(names.contains(key) ? key : canonicalNames.getOrDefault(key, key), entry.getValue());
            }
            JsonObject object = new JsonObject();
            for (Field field : fields) {
                JsonElement value = input.getOrDefault(field.name, JsonNull.INSTANCE);
                if (!value.isJsonNull() || field.presence == Presence.ALWAYS) {
                    write(object, field, value, path.isEmpty() ? field.name : path + '.' + field.name);
                }
            }
            return object;
        });
    }

    JsonElement normalize(JsonElement json, String path) throws InvalidFieldException {
        return decoder.decode(json.isJsonNull() ? zero : json, path);
    }

    private static void write(JsonObject object, Field field, JsonElement input, String path)
            throws InvalidFieldException {
        boolean absent = input.isJsonNull() || (field.type.equals(ENUM) && input.equals(ENUM.zero));
        JsonElement json = absent ? field.defaultValue : input;
        JsonElement value = json.isJsonNull() ? json : field.type.normalize(json, path);
        boolean include = switch (field.presence) {
            case UNLESS_EMPTY -> !absent && !value.equals(field.type.zero);
            case IF_SET -> !absent;
            case ALWAYS -> true;
        };
        if (include) {
            object.add(field.name, value);
        }
    }

    private static JsonElement labels(JsonElement json, String path) throws InvalidFieldException {
        JsonObject labels = new JsonObject();
        JsonValues.labels(json, path).forEach(label -> labels.addProperty(label.getKey(), label.getValue()));
        return labels;
    }

    private static JsonElement ratio(JsonElement json, String path) throws InvalidFieldException {
        float ratio = JsonValues.decimal(json, path).floatValue();
        if (!Float.isFinite(ratio)) {
            throw new InvalidFieldException(path, "a number from 0 to 1");
        }
        return new JsonPrimitive(DockerText.decimal(ratio));
    }

    /**
     * Validates and normalizes Base64. A single value that Go cannot decode would make the whole service list
     * unreadable for clients.
     */
    private static JsonElement base64(JsonElement json, String path) throws InvalidFieldException {
        try {
            return new JsonPrimitive(
                    Base64.getEncoder().encodeToString(Base64.getDecoder().decode(JsonValues.string(json, path))));
        } catch (IllegalArgumentException e) {
            throw new InvalidFieldException(path, "base64");
        }
    }
}
