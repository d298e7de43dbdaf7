package dev.mure.docker;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.mure.v1.Label;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads a JSON object sent by a Docker client. Keys are case-insensitive, and a missing key yields the zero value. */
public record JsonObjectReader(JsonObject json) {

    JsonElement get(String name) {
        return json.asMap()
                .entrySet()
                .stream()
                .filter(entry -> entry.getKey().equalsIgnoreCase(name))
                .map(Map.Entry::getValue)
                .reduce((_, last) -> last)
                .orElse(JsonNull.INSTANCE);
    }

    /** True if the key is present and not null. */
    public boolean has(String name) {
        return !get(name).isJsonNull();
    }

    public String string(String name) throws InvalidFieldException {
        return has(name) ? JsonValues.string(get(name), name) : "";
    }

    public boolean isTrue(String name) throws InvalidFieldException {
        return has(name) && JsonValues.bool(get(name), name);
    }

    /** Returns a non-negative integer; 0 if the key is absent. */
    public long number(String name) throws InvalidFieldException {
        return has(name) ? JsonValues.number(get(name), name, 0, Long.MAX_VALUE) : 0;
    }

    public JsonObjectReader object(String name) throws InvalidFieldException {
        return new JsonObjectReader(JsonValues.object(get(name), name));
    }

    public List<JsonObjectReader> objects(String name) throws InvalidFieldException {
        List<JsonObjectReader> objects = new ArrayList<>();
        for (JsonElement element : JsonValues.array(get(name), name)) {
            objects.add(new JsonObjectReader(JsonValues.object(element, name)));
        }
        return objects;
    }

    /** Returns the labels, sorted by key. */
    public List<Label> labels(String name) throws InvalidFieldException {
        return JsonValues.labels(get(name), name);
    }
}
