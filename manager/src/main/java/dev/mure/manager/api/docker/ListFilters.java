package dev.mure.manager.api.docker;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.mure.v1.Label;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The filters of a list request. For each key one of the values has to match; for labels, all of them. */
record ListFilters(Map<String, List<String>> values) {

    private static final Pattern REPETITION = Pattern.compile("\\{(?:\\d+,)?(\\d+),?}");
    private static final int MAX_EXPANDED_LENGTH = 100_000;

    /** Parses both formats: Go clients send {@code {"name":{"web":true}}}, others {@code {"name":["web"]}}. */
    static ListFilters parse(String text, Set<String> allowedKeys) throws DockerApiException {
        Map<String, List<String>> values = new HashMap<>();
        if (!text.isBlank()) {
            for (Map.Entry<String, JsonElement> entry : DockerRequest.parseObject(text, "filters").entrySet()) {
                if (!allowedKeys.contains(entry.getKey())) {
                    throw new DockerApiException(400, "invalid filter '" + entry.getKey() + "'");
                }
                values.put(entry.getKey(), values(entry.getKey(), entry.getValue()));
            }
        }
        return new ListFilters(values);
    }

    private static List<String> values(String key, JsonElement json) throws DockerApiException {
        if (json instanceof JsonObject set) {
            return List.copyOf(set.keySet());
        }
        if (json instanceof JsonArray list
                && list.asList().stream().allMatch(value -> value instanceof JsonPrimitive text && text.isString())) {
            return list.asList().stream().map(JsonElement::getAsString).toList();
        }
        throw new DockerApiException(400, "invalid filter '" + key + "': expected a list of strings");
    }

    List<String> of(String key) {
        return values.getOrDefault(key, List.of());
    }

    /** True if the key has no values, or one of its values satisfies the predicate. */
    boolean matches(String key, Predicate<String> value) {
        return of(key).isEmpty() || of(key).stream().anyMatch(value);
    }

    /** Like {@link #matches}, for a key with a fixed set of case-insensitive values. Empty values are ignored. */
    boolean matchesIgnoreCase(String key, String actual) {
        return of(key).stream().allMatch(String::isEmpty) || of(key).stream().anyMatch(actual::equalsIgnoreCase);
    }

    void requireOneOf(String key, String... allowed) throws DockerApiException {
        for (String value : of(key)) {
            if (!value.isEmpty() && Stream.of(allowed).noneMatch(value::equalsIgnoreCase)) {
                throw new DockerApiException(400, "Invalid " + key + " filter: '" + value + "'");
            }
        }
    }

    /**
     * Compiles the values as Go regular expressions, which match anywhere in a string. An invalid expression matches
     * only itself.
     */
    Predicate<String> patterns(String key) throws DockerApiException {
        if (of(key).stream().mapToDouble(ListFilters::expandedLength).sum() > MAX_EXPANDED_LENGTH) {
            throw new DockerApiException(400,
                    "invalid filter '" + key + "': too large: use fewer or smaller repetitions");
        }
        List<Pattern> patterns = of(key).stream().flatMap(ListFilters::compile).toList();
        return text -> matches(key, text::equals)
                || patterns.stream().anyMatch(pattern -> pattern.matcher(text).find());
    }

    /**
     * Returns an upper bound of the expanded length. The library expands nested repetitions without a limit, which
     * could exhaust the heap.
     */
    private static double expandedLength(String expression) {
        double length = expression.length();
        for (Matcher count = REPETITION.matcher(expression); count.find();) {
            length *= Double.parseDouble(count.group(1)) + 1;
        }
        return length;
    }

    private static Stream<Pattern> compile(String expression) {
        try {
            return Stream.of(Pattern.compile(expression));
        } catch (PatternSyntaxException e) {
            return Stream.empty();
        }
    }

    /** Returns the label filters of a swarm object, for which {@code KEY=} means any value, as {@code KEY} does. */
    List<String> labels(String key) {
        return of(key).stream()
                .map(filter -> filter.endsWith("=") && filter.indexOf('=') == filter.length() - 1
                        ? filter.substring(0, filter.length() - 1)
                        : filter)
                .toList();
    }

    boolean matchesLabels(String key, List<Label> labels) {
        return hasAll(labels, labels(key));
    }

    /** Matches labels as the engine does for networks, where {@code KEY=} means the empty value. */
    boolean matchesLabelsExactly(String key, List<Label> labels) {
        return hasAll(labels, of(key));
    }

    private static boolean hasAll(List<Label> labels, List<String> filters) {
        return filters.stream().allMatch(filter -> labels.stream()
                .flatMap(label -> Stream.of(label.getKey(), label.getKey() + '=' + label.getValue()))
                .anyMatch(filter::equals));
    }
}
