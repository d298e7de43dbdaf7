package dev.mure.compose;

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
record YamlValue(SourceLocation place, Content content, Merging merging) {
    static final YamlValue NOTHING = new YamlValue(SourceLocation.NONE, new Nothing(), Merging.USUAL);

    sealed interface Content {}

    record Nothing() implements Content {}

    /**
     * A scalar.
     *
     * @param unquoted true if written without quotes, so that YAML may interpret it as a number
     */
    record Text(String text, boolean bare) implements Content {}

    record Items(List<YamlValue> items) implements Content {}

    record Entries(Map<String, YamlValue> entries) implements Content {}

    /** Determines what happens to the value that an earlier file has at the same key. */
    enum Merging {
        USUAL, RESET, OVERRIDE
    }

    static YamlValue of(String text) {
        return NOTHING.as(text);
    }

    static YamlValue of(List<YamlValue> items) {
        return NOTHING.as(items);
    }

    static YamlValue of(Map<String, YamlValue> entries) {
        return NOTHING.as(entries);
    }

    /** Returns a value with different content at the same location. */
    YamlValue as(Content other) {
        return new YamlValue(place, other, merging);
    }

    YamlValue as(String text) {
        return as(new Text(text, false));
    }

    YamlValue as(List<YamlValue> items) {
        return as(new Items(items));
    }

    YamlValue as(Map<String, YamlValue> entries) {
        return as(new Entries(entries));
    }

    /** Returns an unquoted scalar, such as a number or boolean, at the same location. */
    YamlValue asBare(Object word) {
        return as(new Text(word.toString(), true));
    }

    YamlValue emptied() {
        return as(NOTHING.content);
    }

    boolean isGiven() {
        return !(content instanceof Nothing);
    }

    boolean isText() {
        return content instanceof Text;
    }

    boolean isBare() {
        return content instanceof Text text && text.bare();
    }

    boolean isList() {
        return content instanceof Items;
    }

    boolean isMapping() {
        return content instanceof Entries;
    }

    String text() {
        return switch (content) {
            case Text text -> text.text();
            case Nothing _ -> "";
            case Items _ -> throw fault("expected one value, not a list");
            case Entries _ -> throw fault("expected one value, not KEY: VALUE: put it in quotes if it is one");
        };
    }

    String textOr(String otherwise) {
        return text().isEmpty() ? otherwise : text();
    }

    /** Returns the list items. A single scalar counts as a list with one item. */
    List<YamlValue> items() {
        return switch (content) {
            case Items list -> list.items();
            case Nothing _ -> List.of();
            case Text _ -> List.of(this);
            case Entries _ -> throw fault("expected a list: begin each entry with \"- \"");
        };
    }

    List<String> texts() {
        return items().stream().map(YamlValue::text).toList();
    }

    Map<String, YamlValue> entries() {
        return switch (content) {
            case Entries mapping -> mapping.entries();
            case Nothing _ -> Map.of();
            case Text _ -> throw fault("expected lines of KEY: VALUE, with a blank after the colon");
            case Items _ -> throw fault("expected lines of KEY: VALUE, not a list");
        };
    }

    /** Returns the list items or mapping values; empty for a scalar or null. */
    Collection<YamlValue> parts() {
        return isMapping() ? entries().values() : isList() ? items() : List.of();
    }

    YamlValue get(String key) {
        YamlValue value = entries().get(key);
        return value == null ? new YamlValue(place.below(key, place.line()), NOTHING.content, Merging.USUAL) : value;
    }

    boolean has(String key) {
        return get(key).isGiven();
    }

    /** Returns the value of a key, and throws if it is missing or empty. */
    YamlValue required(String key) {
        YamlValue value = get(key);
        if (!value.isGiven() || (value.isText() && value.text().isEmpty())) {
            throw value.fault("is missing: give it a value");
        }
        return value;
    }

    YamlValue with(String key, YamlValue value) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.put(key, value);
        return as(entries);
    }

    YamlValue with(String key, String text) {
        return with(key, get(key).as(text));
    }

    /** Sets the key, or removes it if the value is null, an empty list or an empty mapping. */
    YamlValue withAny(String key, YamlValue value) {
        return value.isText() || !value.parts().isEmpty() ? with(key, value) : without(key);
    }

    YamlValue without(String key) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.remove(key);
        return as(entries);
    }

    /**
     * Returns this value if it is a mapping, otherwise a mapping with this value under the key. Expands short forms
     * that consist of the main key's value alone.
     */
    YamlValue orUnder(String key) {
        return isMapping() ? this : as(Map.of(key, this));
    }

    /** Transforms each item. Throws the errors of all items together. */
    YamlValue mapItems(UnaryOperator<YamlValue> change) {
        ErrorCollector errors = new ErrorCollector();
        List<YamlValue> items =
                items().stream().flatMap(item -> errors.attempt(() -> change.apply(item)).stream()).toList();
        errors.throwIfAny();
        return as(items);
    }

    /** Transforms each entry. Throws the errors of all entries together. */
    YamlValue mapEntries(BiFunction<String, YamlValue, YamlValue> change) {
        ErrorCollector errors = new ErrorCollector();
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        entries().forEach((key, value) -> errors.run(() -> entries.put(key, change.apply(key, value))));
        errors.throwIfAny();
        return as(entries);
    }

    /** Transforms all scalars recursively, except mapping keys. */
    YamlValue mapTexts(UnaryOperator<YamlValue> change) {
        return switch (content) {
            case Nothing _ -> this;
            case Text _ -> change.apply(this);
            case Items _ -> mapItems(item -> item.mapTexts(change));
            case Entries _ -> mapEntries((_, value) -> value.mapTexts(change));
        };
    }

    /** Returns the mapping with only the entries whose values match. */
    YamlValue filter(Predicate<YamlValue> kept) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(entries());
        entries.values().removeIf(kept.negate());
        return as(entries);
    }

    ComposeException fault(String text) {
        return place.fault(text);
    }

    /** Returns an error that quotes the value. Do not use it for values that may contain a secret. */
    ComposeException invalid(String expected) {
        return fault("invalid value " + InputQuoting.quoted(text()) + ": expected " + expected);
    }
}
