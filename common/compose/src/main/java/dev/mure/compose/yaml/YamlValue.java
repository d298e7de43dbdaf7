package dev.mure.compose.yaml;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A node of a YAML document, with its source location and its scalars as they were written. An accessor for the wrong
 * type throws an error with that location. A null node acts as an empty value of any type.
 */
public record YamlValue(SourceLocation location, Content content, MergeMode mergeMode) {
    public static final YamlValue NULL = new YamlValue(SourceLocation.NONE, new Null(), MergeMode.DEFAULT);

    sealed interface Content {}

    record Null() implements Content {}

    /**
     * A scalar.
     *
     * @param unquoted true if written without quotes, so that YAML may interpret it as a number
     */
    record Scalar(String text, boolean unquoted) implements Content {}

    record Sequence(List<YamlValue> items) implements Content {}

    record Mapping(Map<String, YamlValue> entries) implements Content {}

    /** Determines what happens to the value that an earlier file has at the same key. */
    public enum MergeMode {
        DEFAULT, RESET, OVERRIDE
    }

    public static YamlValue of(String text) {
        return NULL.withContent(text);
    }

    public static YamlValue of(List<YamlValue> items) {
        return NULL.withContent(items);
    }

    public static YamlValue of(Map<String, YamlValue> entries) {
        return NULL.withContent(entries);
    }

    /** Returns a value with different content at the same location. */
    public YamlValue withContent(Content newContent) {
        return new YamlValue(location, newContent, mergeMode);
    }

    public YamlValue withContent(String text) {
        return withContent(new Scalar(text, false));
    }

    public YamlValue withContent(List<YamlValue> items) {
        return withContent(new Sequence(items));
    }

    public YamlValue withContent(Map<String, YamlValue> entries) {
        return withContent(new Mapping(entries));
    }

    /** Returns an unquoted scalar, such as a number or boolean, at the same location. */
    public YamlValue withUnquoted(Object literal) {
        return withContent(new Scalar(literal.toString(), true));
    }

    public YamlValue withNull() {
        return withContent(NULL.content);
    }

    public boolean isPresent() {
        return !(content instanceof Null);
    }

    public boolean isScalar() {
        return content instanceof Scalar;
    }

    public boolean isUnquoted() {
        return content instanceof Scalar text && text.unquoted();
    }

    public boolean isList() {
        return content instanceof Sequence;
    }

    public boolean isMapping() {
        return content instanceof Mapping;
    }

    // The accessors use no pattern switch, which is slow in the interpreter, where a command runs most of them.

    public String text() {
        if (content instanceof Scalar scalar) {
            return scalar.text();
        } else if (isPresent()) {
            throw error(isList()
                    ? "expected one value, not a list"
                    : "expected one value, not KEY: VALUE: put it in quotes if it is one");
        }
        return "";
    }

    public String textOr(String fallback) {
        return text().isEmpty() ? fallback : text();
    }

    /** Returns the list items. A single scalar counts as a list with one item. */
    public List<YamlValue> items() {
        if (content instanceof Sequence list) {
            return list.items();
        } else if (isMapping()) {
            throw error("expected a list: begin each entry with \"- \"");
        }
        return isScalar() ? List.of(this) : List.of();
    }

    public List<String> strings() {
        return items().stream().map(YamlValue::text).toList();
    }

    public Map<String, YamlValue> entries() {
        if (content instanceof Mapping mapping) {
            return mapping.entries();
        } else if (isPresent()) {
            throw error(isList()
                    ? "expected lines of KEY: VALUE, not a list"
                    : "expected lines of KEY: VALUE, with a space after the colon");
        }
        return Map.of();
    }

    /** Returns the list items or mapping values; empty for a scalar or null. */
    public Collection<YamlValue> children() {
        return isMapping() ? entries().values() : isList() ? items() : List.of();
    }

    public YamlValue get(String key) {
        YamlValue value = entries().get(key);
        return value == null
                ? new YamlValue(location.child(key, location.line()), NULL.content, MergeMode.DEFAULT)
                : value;
    }

    public boolean has(String key) {
        return entries().getOrDefault(key, NULL).isPresent();
    }

    /** Returns the value of a key, and throws if it is missing or empty. */
    public YamlValue getRequired(String key) {
        YamlValue value = get(key);
        if (!value.isPresent() || (value.isScalar() && value.text().isEmpty())) {
            throw value.error("is missing: give it a value");
        }
        return value;
    }

    public YamlValue with(String key, YamlValue value) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.put(key, value);
        return withContent(entries);
    }

    public YamlValue with(String key, String text) {
        return with(key, get(key).withContent(text));
    }

    /** Sets the key, or removes it if the value is null, an empty list or an empty mapping. */
    public YamlValue withUnlessEmpty(String key, YamlValue value) {
        return value.isScalar() || !value.children().isEmpty() ? with(key, value) : without(key);
    }

    public YamlValue without(String key) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.remove(key);
        return withContent(entries);
    }

    /**
     * Returns this value if it is a mapping, otherwise a mapping with this value under the key. Expands short forms
     * that consist of the main key's value alone.
     */
    public YamlValue toMapping(String key) {
        return isMapping() ? this : withContent(Map.of(key, this));
    }

    /** Transforms each item. Throws the errors of all items together. */
    public YamlValue mapItems(UnaryOperator<YamlValue> transform) {
        ErrorCollector errors = new ErrorCollector();
        List<YamlValue> items =
                items().stream().flatMap(item -> errors.attempt(() -> transform.apply(item)).stream()).toList();
        errors.throwIfAny();
        return withContent(items);
    }

    /** Transforms each entry. Throws the errors of all entries together. */
    public YamlValue mapEntries(BiFunction<String, YamlValue, YamlValue> transform) {
        ErrorCollector errors = new ErrorCollector();
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        entries().forEach((key, value) -> errors.run(() -> entries.put(key, transform.apply(key, value))));
        errors.throwIfAny();
        return withContent(entries);
    }

    /** Transforms all scalars recursively, except mapping keys. */
    public YamlValue mapScalars(UnaryOperator<YamlValue> transform) {
        return switch (content) {
            case Null _ -> this;
            case Scalar _ -> transform.apply(this);
            case Sequence _ -> mapItems(item -> item.mapScalars(transform));
            case Mapping _ -> mapEntries((_, value) -> value.mapScalars(transform));
        };
    }

    /** Returns the mapping with only the entries whose values match. */
    public YamlValue filter(Predicate<YamlValue> predicate) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.values().removeIf(predicate.negate());
        return withContent(entries);
    }

    public ComposeException error(String text) {
        return location.error(text);
    }

    /** Returns an error that quotes the value. Do not use it for values that may contain a secret. */
    public ComposeException invalidValue(String expected) {
        return error("invalid value " + InputQuoting.quote(text()) + ": expected " + expected);
    }
}
