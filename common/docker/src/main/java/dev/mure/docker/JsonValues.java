package dev.mure.docker;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.mure.v1.Label;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Type-checked accessors for JSON values. As in Go, null counts as an empty object or array. */
final class JsonValues {
    private JsonValues() {}

    static JsonObject object(JsonElement json, String path) throws InvalidFieldException {
        if (json.isJsonNull()) {
            return new JsonObject();
        }
        if (json instanceof JsonObject object) {
            return object;
        }
        throw new InvalidFieldException(path, "an object");
    }

    static JsonArray array(JsonElement json, String path) throws InvalidFieldException {
        if (json.isJsonNull()) {
            return new JsonArray();
        }
        if (json instanceof JsonArray array) {
            return array;
        }
        throw new InvalidFieldException(path, "a list");
    }

    static String string(JsonElement json, String path) throws InvalidFieldException {
        if (json instanceof JsonPrimitive primitive && primitive.isString()) {
            return primitive.getAsString();
        }
        throw new InvalidFieldException(path, "a text");
    }

    static long number(JsonElement json, String path, long min, long max) throws InvalidFieldException {
        try {
            long number = decimal(json, path).longValueExact();
            if (number >= min && number <= max) {
                return number;
            }
        } catch (ArithmeticException e) {
            // Reported below like any other out-of-range number.
        }
        throw new InvalidFieldException(path, "a whole number from " + min + " to " + max);
    }

    static BigDecimal decimal(JsonElement json, String path) throws InvalidFieldException {
        if (json instanceof JsonPrimitive number && number.isNumber()) {
            return number.getAsBigDecimal();
        }
        throw new InvalidFieldException(path, "a number");
    }

    static boolean bool(JsonElement json, String path) throws InvalidFieldException {
        if (json instanceof JsonPrimitive primitive && primitive.isBoolean()) {
            return primitive.getAsBoolean();
        }
        throw new InvalidFieldException(path, "true or false");
    }

    /** Returns the labels, sorted by key. */
    static List<Label> labels(JsonElement json, String path) throws InvalidFieldException {
        List<Label> labels = new ArrayList<>();
        for (Map.Entry<String, JsonElement> label : new TreeMap<>(object(json, path).asMap()).entrySet()) {
            String value = label.getValue().isJsonNull() ? "" : string(label.getValue(), path);
            labels.add(Label.newBuilder().setKey(label.getKey()).setValue(value).build());
        }
        return labels;
    }

    /** Converts an object to maps, lists and plain values. */
    static Map<String, @Nullable Object> toMap(JsonObject object) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        object.asMap().forEach((key, value) -> map.put(key, toPlainValue(value)));
        return map;
    }

    private static @Nullable Object toPlainValue(JsonElement json) {
        return switch (json) {
            case JsonObject object -> toMap(object);
            case JsonArray array -> {
                List<@Nullable Object> list = new ArrayList<>();
                array.forEach(element -> list.add(toPlainValue(element)));
                yield list;
            }
            case JsonPrimitive value when value.isString() -> value.getAsString();
            case JsonPrimitive value when value.isBoolean() -> Boolean.valueOf(value.getAsBoolean());
            case JsonPrimitive value -> value.getAsNumber();
            default -> null;
        };
    }
}
