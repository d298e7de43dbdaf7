package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.docker.SpecDocument;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Value syntaxes that many compose keys share. */
final class CommonSyntaxes {
    static final ValueSyntax TEXT = (value, _) -> value.as(value.text());
    static final ValueSyntax TRUTH = scalar(value -> value.asBare(Scalars.truth(value)));
    static final ValueSyntax SIZE = scalar(value -> value.as(Scalars.size(Scalars.size(value))));
    static final ValueSyntax TEXTS = list(TEXT);
    /** A path, made absolute because a stack's files may be in different directories. */
    static final ValueSyntax PATH = (value,
            source) -> value.as(source.isOpen(value) || value.text().isEmpty() || value.text().startsWith("/")
                    ? value.text()
                    : source.path(value).toString());
    /** Any value; not validated. */
    static final ValueSyntax ANY = ((ValueSyntax) (value, _) -> value).merged(CommonSyntaxes::mergeAny);
    /** A mapping, or a list of {@code KEY=VALUE}. A key may have no value. */
    static final ValueSyntax PAIRS = named((value, _) -> value.isGiven() ? value.as(value.text()) : value)
            .after((value, _) -> value.isList() ? pairs(value) : value);

    private CommonSyntaxes() {}

    /** Returns the syntax of a scalar. An empty string, such as the result of an unset variable, counts as absent. */
    static ValueSyntax scalar(UnaryOperator<YamlValue> reading) {
        return (value, source) -> source.isOpen(value)
                ? value
                : value.text().isEmpty() ? value.emptied() : reading.apply(value);
    }

    static ValueSyntax word(String... words) {
        return scalar(value -> value.as(Scalars.word(value, List.of(words))));
    }

    /** Returns the syntax implied by a field's type. */
    static ValueSyntax of(FieldDescriptor field) {
        if (field.isRepeated()) {
            return SpecDocument.isLabels(field) ? PAIRS : TEXTS;
        }
        return field.getJavaType() == FieldDescriptor.JavaType.STRING
                ? TEXT
                : scalar(value -> value.as(FieldValues.write(FieldValues.scalar(value, field), field).content()));
    }

    /** Returns the syntax of a list to which later files append. */
    static ValueSyntax list(ValueSyntax item) {
        return list(item, _ -> List.of());
    }

    /**
     * Returns the syntax of a list to which later files append. A later entry replaces the earlier entries that share
     * one of its merge keys.
     */
    static ValueSyntax list(ValueSyntax item, Function<YamlValue, List<String>> identities) {
        ValueSyntax list = (value, source) -> value.as(value.items().stream()
                .filter(one -> one.isGiven() && !(one.isText() && one.text().isEmpty())).toList())
                .mapItems(one -> item.read(one, source));
        return list.merged((earlier, later) -> {
            Set<String> replaced = later.items().stream().filter(YamlValue::isMapping)
                    .flatMap(one -> identities.apply(one).stream()).collect(Collectors.toSet());
            Stream<YamlValue> kept = earlier.items().stream()
                    .filter(one -> !one.isMapping() || Collections.disjoint(replaced, identities.apply(one)));
            return later.as(Stream.concat(kept, later.items().stream()).toList());
        });
    }

    /** Returns the syntax of a mapping with user-defined keys. */
    static ValueSyntax named(ValueSyntax entry) {
        ValueSyntax named = (value, source) -> value.mapEntries((_, one) -> isReset(one) ? one : entry.read(one, source));
        return named.merged((earlier, later) -> mergeEntries(earlier, later, _ -> entry));
    }

    /** Returns the syntax of a mapping with user-defined keys that may also be written as a list of just the keys. */
    static ValueSyntax namedOrListed(ValueSyntax entry) {
        return named(entry).after((value, _) -> {
            if (value.isMapping()) {
                return value;
            }
            Map<String, YamlValue> entries = new LinkedHashMap<>();
            value.items().forEach(name -> entries.put(name.text(), name.emptied()));
            return value.as(entries);
        });
    }

    /** Converts a mapping to a list of its keys if none of its entries has content. */
    static YamlValue listedIfBare(YamlValue named) {
        return named.isMapping() && named.parts().stream().allMatch(entry -> entry.parts().isEmpty())
                ? named.as(named.entries().keySet().stream().map(YamlValue::of).toList())
                : named;
    }

    static YamlValue mergeEntries(YamlValue earlier, YamlValue later, Function<String, ValueSyntax> forms) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(earlier.entries());
        later.entries().forEach((key, value) -> entries.merge(key, value,
                (first, second) -> first.isGiven() && second.merging() == YamlValue.Merging.USUAL
                        ? forms.apply(key).merge(first, second)
                        : second));
        return later.as(entries);
    }

    static boolean isReset(YamlValue value) {
        return value.merging() == YamlValue.Merging.RESET;
    }

    /** Removes the {@code !reset} entries; to be called after the last merge. */
    static YamlValue withoutResets(YamlValue value) {
        return value.isMapping()
                ? value.filter(one -> !isReset(one)).mapEntries((_, one) -> withoutResets(one))
                : value;
    }

    /** Converts a list of {@code KEY=VALUE} to a mapping. */
    static YamlValue pairs(YamlValue list) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        for (YamlValue item : list.items()) {
            if (item.isMapping()) {
                throw item.fault(
                        "expected - KEY=VALUE, in quotes if it has \": \" in it; or KEY: VALUE without the dash");
            }
            if (!item.text().isEmpty()) {
                String[] pair = item.text().split("=", 2);
                entries.put(pair[0], pair.length == 1 ? item.emptied() : item.as(pair[1]));
            }
        }
        return list.as(entries);
    }

    /**
     * Converts a mapping to a list of {@code KEY=VALUE} if a key contains an unresolved variable, because mapping keys
     * are not interpolated.
     */
    static YamlValue listedIfOpen(YamlValue pairs) {
        return pairs.isMapping() && pairs.entries().keySet().stream().anyMatch(key -> key.contains("$"))
                ? pairs.as(List.copyOf(
                        pairs.mapEntries((key, value) -> value.as(value.isGiven() ? key + '=' + value.text() : key))
                                .parts()))
                : pairs;
    }

    private static YamlValue mergeAny(YamlValue earlier, YamlValue later) {
        return earlier.isMapping() && later.isMapping() ? mergeEntries(earlier, later, _ -> ANY) : later;
    }
}
