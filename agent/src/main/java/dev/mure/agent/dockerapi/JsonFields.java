package dev.mure.agent.dockerapi;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Optional;

/** Lenient access to JSON. A value of the wrong type is treated as absent, and is left for the backend to reject. */
final class JsonFields {

    private JsonFields() {}

    static Optional<JsonObject> parseObject(String text) {
        try {
            return JsonParser.parseString(text) instanceof JsonObject object ? Optional.of(object) : Optional.empty();
        } catch (JsonParseException e) {
            return Optional.empty();
        }
    }

    /** Returns the field's value, or the empty string if the field is absent. */
    static String string(JsonObject object, String name) {
        return object.get(name) instanceof JsonPrimitive value ? value.getAsString() : "";
    }

    static boolean isTrue(JsonObject object, String name) {
        return string(object, name).equals("true");
    }

    /** Returns the field's value, or a detached empty object if the field is absent. */
    static JsonObject object(JsonObject object, String name) {
        return object.get(name) instanceof JsonObject value ? value : new JsonObject();
    }

    /** Returns the objects in an array field. */
    static List<JsonObject> objects(JsonObject object, String name) {
        return object.has(name) ? objects(object.get(name)) : List.of();
    }

    static List<JsonObject> objects(JsonElement array) {
        return array.isJsonArray()
                ? array.getAsJsonArray().asList().stream().filter(JsonElement::isJsonObject)
                        .map(JsonElement::getAsJsonObject).toList()
                : List.of();
    }
}
