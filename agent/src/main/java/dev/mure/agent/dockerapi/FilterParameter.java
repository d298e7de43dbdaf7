package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The {@code filters} parameter of a request, as a list of values per key. */
record FilterParameter(Map<String, List<String>> values) {

    private static final String PARAMETER = "filters";

    /** Parses both of Docker's encodings: sets as objects, and the legacy lists. */
    static FilterParameter of(ProxyRequest request) throws ApiException {
        String json = request.query(PARAMETER)
                .filter(filterValue -> !filterValue.isBlank() && !filterValue.equals("null")).orElse("{}");
        Map<String, List<String>> values = new LinkedHashMap<>();
        for (Map.Entry<String, JsonElement> filter : JsonFields.parseObject(json).orElseThrow(FilterParameter::invalid)
                .entrySet()) {
            if (filter.getValue() instanceof JsonObject set) {
                values.put(filter.getKey(), List.copyOf(set.keySet()));
            } else if (filter.getValue() instanceof JsonArray list
                    && list.asList().stream().allMatch(JsonPrimitive.class::isInstance)) {
                values.put(filter.getKey(), list.asList().stream().map(JsonElement::getAsString).toList());
            } else if (!filter.getValue().isJsonNull()) {
                throw invalid();
            }
        }
        return new FilterParameter(values);
    }

    private static ApiException invalid() {
        return new ApiException(HttpResponseStatus.BAD_REQUEST,
                "invalid filter: expected JSON such as {\"label\":{\"a=b\":true}}");
    }

    List<String> get(String key) {
        return values.getOrDefault(key, List.of());
    }

    /** True if there is no filter for the key, or if any of its values passes the test. */
    boolean allows(String key, Predicate<String> test) {
        return get(key).isEmpty() || get(key).stream().anyMatch(test);
    }

    /** True if the labels contain every KEY or KEY=VALUE listed under the filter key. */
    boolean matchesAll(String key, JsonObject labels) {
        return get(key).stream().map(label -> label.split("=", 2)).allMatch(label -> labels.has(label[0])
                && (label.length == 1 || JsonFields.string(labels, label[0]).equals(label[1])));
    }

    /**
     * Returns the value of a boolean filter; empty if it is absent or malformed. The engine reports a malformed value.
     */
    Optional<Boolean> flag(String key) {
        return switch (String.join(",", get(key))) {
            case "true", "1" -> Optional.of(true);
            case "false", "0" -> Optional.of(false);
            default -> Optional.empty();
        };
    }

    FilterParameter without(String key) {
        Map<String, List<String>> remaining = new LinkedHashMap<>(values);
        remaining.remove(key);
        return new FilterParameter(remaining);
    }

    FilterParameter plus(String key, List<String> additional) {
        Map<String, List<String>> all = new LinkedHashMap<>(values);
        List<String> combined = new ArrayList<>(get(key));
        combined.addAll(additional);
        all.put(key, combined);
        return new FilterParameter(all);
    }

    ProxyRequest applyTo(ProxyRequest request) {
        JsonObject filters = new JsonObject();
        values.forEach((key, filterValue) -> {
            JsonObject set = new JsonObject();
            filterValue.forEach(value -> set.addProperty(value, true));
            filters.add(key, set);
        });
        return request.withQuery(PARAMETER, filters.toString());
    }
}
