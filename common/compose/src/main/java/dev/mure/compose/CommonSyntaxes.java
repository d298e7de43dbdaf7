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

/** The forms that many keys have. */
final class CommonSyntaxes {
    static final ValueSyntax TEXT = (value, _) -> value.as(value.text());
    static final ValueSyntax TRUTH = scalar(value -> value.asBare(Scalars.truth(value)));
    static final ValueSyntax SIZE = scalar(value -> value.as(Scalars.size(Scalars.size(value))));
    static final ValueSyntax TEXTS = list(TEXT);
    /** Made absolute, since the files of a stack may be in several directories. */
    static final ValueSyntax PATH = (value,
            source) -> value.as(source.isOpen(value) || value.text().isEmpty() || value.text().startsWith("/")
                    ? value.text()
                    : source.path(value).toString());
    /** Not looked into. */
    static final ValueSyntax ANY = ((ValueSyntax) (value, _) -> value).merged(CommonSyntaxes::mergeAny);
    /** A mapping, or a list of {@code KEY=VALUE}. A key may be without a value. */
    static final ValueSyntax PAIRS = named((value, _) -> value.isGiven() ? value.as(value.text()) : value)
            .after((value, _) -> value.isList() ? pairs(value) : value);

    private CommonSyntaxes() {}

    /** An empty text, which a variable without a value leaves, says nothing. */
    static ValueSyntax scalar(UnaryOperator<YamlValue> reading) {
        return (value, source) -> source.isOpen(value)
                ? value
                : value.text().isEmpty() ? value.emptied() : reading.apply(value);
    }

    static ValueSyntax word(String... words) {
        return scalar(value -> value.as(Scalars.word(value, List.of(words))));
    }

    /** As the type of a field suggests. */
    static ValueSyntax of(FieldDescriptor field) {
        if (field.isRepeated()) {
            return SpecDocument.isLabels(field) ? PAIRS : TEXTS;
        }
        return field.getJavaType() == FieldDescriptor.JavaType.STRING
                ? TEXT
                : scalar(value -> value.as(FieldValues.write(FieldValues.scalar(value, field), field).content()));
    }

    /** A later file adds to it. */
    static ValueSyntax list(ValueSyntax item) {
        return list(item, _ -> List.of());
    }

    /** A later file adds to it, and replaces the entries that have an identity in common with one of its own. */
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

    /** A mapping whose keys are names that users choose. */
    static ValueSyntax named(ValueSyntax entry) {
        ValueSyntax named = (value, source) -> value.mapEntries((_, one) -> isReset(one) ? one : entry.read(one, source));
        return named.merged((earlier, later) -> mergeEntries(earlier, later, _ -> entry));
    }

    /** The same, or a list of the names alone. */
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

    /** The list of the names, where that says the same as the mapping. */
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

    /** When nothing more is merged. */
    static YamlValue withoutResets(YamlValue value) {
        return value.isMapping()
                ? value.filter(one -> !isReset(one)).mapEntries((_, one) -> withoutResets(one))
                : value;
    }

    /** Makes a mapping of a list of {@code KEY=VALUE}. */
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

    /** Variables are not put into keys, so those that are left in one have to stay in a list of {@code KEY=VALUE}. */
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
