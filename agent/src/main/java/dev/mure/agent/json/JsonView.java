package dev.mure.agent.json;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A JSON object that another program wrote. Only the members that are asked for are interpreted, so the others may have
 * any shape. An absent or null member reads as empty. Names match case-insensitively, as in Go, whose programs write
 * most of these documents.
 */
public final class JsonView {

    public static final JsonView EMPTY = lenient(new JsonObject());

    private final JsonObject json;
    private final String path;
    private final boolean strict;

    private JsonView(JsonObject json, String path, boolean strict) {
        this.json = json;
        this.path = path;
        this.strict = strict;
    }

    /** Returns a view in which a value of the wrong type reads as empty. */
    public static JsonView lenient(JsonElement json) {
        return new JsonView(json instanceof JsonObject object ? object : new JsonObject(), "", false);
    }

    /** Returns a view that throws a {@link JsonParseException} for a value of the wrong type. */
    public static JsonView strict(JsonElement json) {
        if (json instanceof JsonObject object) {
            return new JsonView(object, "", true);
        }
        throw new JsonParseException("it is not a JSON object");
    }

    /** Parses a document, and returns a lenient view of it. */
    public static JsonView parse(byte[] json) throws IOException {
        try {
            if (JsonParser.parseString(new String(json, StandardCharsets.UTF_8)) instanceof JsonObject object) {
                return lenient(object);
            }
        } catch (JsonParseException e) {
            throw new IOException("the response is not JSON: " + e.getMessage(), e);
        }
        throw new IOException("the response is not a JSON object");
    }

    /** Returns lenient views of the objects in an array, or of none if the value is null. */
    public static List<JsonView> listOf(JsonElement array) {
        if (!array.isJsonArray() && !array.isJsonNull()) {
            throw new JsonParseException("it is not a JSON array");
        }
        JsonObject holder = new JsonObject();
        holder.add("", array);
        return lenient(holder).objects("");
    }

    public boolean has(String name) {
        return member(name).isPresent();
    }

    /** Returns the names of the members. */
    public Set<String> names() {
        return json.keySet();
    }

    /** Returns the text of a string, a number or a boolean. */
    public String string(String name) {
        return member(name).flatMap(value -> as(JsonPrimitive.class, value, name)).map(JsonPrimitive::getAsString)
                .orElse("");
    }

    public boolean isTrue(String name) {
        return string(name).equals("true");
    }

    public boolean isFalse(String name) {
        return string(name).equals("false");
    }

    public long number(String name) {
        return parsed(name, Long::valueOf).orElse(0L);
    }

    public Optional<Instant> time(String name) {
        return parsed(name, Instant::parse);
    }

    public JsonView object(String name) {
        return child(member(name).flatMap(value -> as(JsonObject.class, value, name)).orElseGet(JsonObject::new), name);
    }

    public List<JsonView> objects(String name) {
        return elements(name, JsonObject.class).map(object -> child(object, name)).toList();
    }

    public List<String> strings(String name) {
        return elements(name, JsonPrimitive.class).map(JsonPrimitive::getAsString).toList();
    }

    /** Returns the strings of an array of arrays. */
    public List<String> nestedStrings(String name) {
        return elements(name, JsonArray.class).flatMap(array -> array.asList().stream())
                .filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString).toList();
    }

    public Map<String, String> stringMap(String name) {
        JsonView map = object(name);
        return map.names().stream().collect(Collectors.toUnmodifiableMap(key -> key, map::string));
    }

    private JsonView child(JsonObject object, String name) {
        return new JsonView(object, path + name + '.', strict);
    }

    private <T> Optional<T> parsed(String name, Function<String, T> parser) {
        try {
            return Optional.of(string(name)).filter(text -> !text.isEmpty()).map(parser);
        } catch (NumberFormatException | DateTimeParseException e) {
            return mismatch(name);
        }
    }

    private <T> Stream<T> elements(String name, Class<T> type) {
        return member(name).flatMap(value -> as(JsonArray.class, value, name)).stream()
                .flatMap(array -> array.asList().stream()).filter(element -> !element.isJsonNull())
                .flatMap(element -> as(type, element, name).stream());
    }

    private <T> Optional<T> as(Class<T> type, JsonElement value, String name) {
        return type.isInstance(value) ? Optional.of(type.cast(value)) : mismatch(name);
    }

    private <T> Optional<T> mismatch(String name) {
        if (strict) {
            throw new JsonParseException(path + name + " has an unexpected form");
        }
        return Optional.empty();
    }

    private Optional<JsonElement> member(String name) {
        return Optional.ofNullable(json.get(name))
                .or(() -> names().stream().filter(name::equalsIgnoreCase).findFirst().map(json::get))
                .filter(value -> !value.isJsonNull());
    }
}
