package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.SpecDocument;
import dev.mure.v1.Ulimit;
import java.util.Collections;
import java.util.Comparator;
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
    static final ValueSyntax STRING = (value, _) -> value.withContent(value.text());
    static final ValueSyntax BOOLEAN = scalar(value -> value.withUnquoted(Scalars.parseBoolean(value)));
    static final ValueSyntax SIZE = scalar(value -> value.withContent(Scalars.size(Scalars.size(value))));
    static final ValueSyntax STRING_LIST = list(STRING);
    /** A path, made absolute because a stack's files may be in different directories. */
    static final ValueSyntax PATH = (value,
            context) -> value
                    .withContent(context.isUnresolved(value) || value.text().isEmpty() || value.text().startsWith("/")
                            ? value.text()
                            : context.resolvePath(value).toString());
    /** Any value; not validated. */
    static final ValueSyntax ANY = ((ValueSyntax) (value, _) -> value).withMerge(CommonSyntaxes::mergeAny);
    /** A mapping, or a list of {@code KEY=VALUE}. A key may have no value. */
    static final ValueSyntax KEY_VALUES =
            mappingOf((value, _) -> value.isPresent() ? value.withContent(value.text()) : value)
                    .withPreprocessor((value, _) -> keyValuesToMapping(value));
    /** A list of {@code NAME:ADDRESS}, or a mapping from names to addresses. */
    static final ValueSyntax HOSTS =
            STRING_LIST.withPreprocessor((hosts, context) -> hosts.isMapping() ? hostsToList(hosts, context) : hosts);
    /** A mapping from names to a soft and a hard limit, or to one number for both. */
    static final ValueSyntax ULIMITS = mappingOf(new KeyTable(Ulimit.getDescriptor()).fields("soft", "hard")
            .withPreprocessor((limit, _) -> limit.isScalar() ? limit.toMapping("soft").with("hard", limit) : limit));

    private CommonSyntaxes() {}

    /** Returns the syntax of a scalar. An empty string, such as the result of an unset variable, counts as absent. */
    static ValueSyntax scalar(UnaryOperator<YamlValue> normalizer) {
        return (value, context) -> context.isUnresolved(value)
                ? value
                : value.text().isEmpty() ? value.withNull() : normalizer.apply(value);
    }

    static ValueSyntax oneOf(String... choices) {
        return scalar(value -> value.withContent(Scalars.parseChoice(value, List.of(choices))));
    }

    /** Returns the syntax implied by a field's type. */
    static ValueSyntax of(FieldDescriptor field) {
        if (field.isRepeated()) {
            return SpecDocument.isLabels(field) ? KEY_VALUES : STRING_LIST;
        }
        return field.getJavaType() == FieldDescriptor.JavaType.STRING
                ? STRING
                : scalar(value -> value
                        .withContent(FieldValues.write(FieldValues.readScalar(value, field), field).content()));
    }

    /** Returns the syntax of a list to which later files append. */
    static ValueSyntax list(ValueSyntax item) {
        return list(item, _ -> List.of());
    }

    /**
     * Returns the syntax of a list to which later files append. A later entry replaces the earlier entries that share
     * one of its merge keys.
     */
    static ValueSyntax list(ValueSyntax item, Function<YamlValue, List<String>> mergeKeys) {
        ValueSyntax list = (value, context) -> value.withContent(value.items().stream()
                .filter(element -> element.isPresent() && !(element.isScalar() && element.text().isEmpty())).toList())
                .mapItems(element -> item.read(element, context));
        return list.withMerge((earlier, later) -> {
            Set<String> replaced = later.items().stream().filter(YamlValue::isMapping)
                    .flatMap(element -> mergeKeys.apply(element).stream()).collect(Collectors.toSet());
            Stream<YamlValue> retained = earlier.items().stream()
                    .filter(element -> !element.isMapping()
                            || Collections.disjoint(replaced, mergeKeys.apply(element)));
            return later.withContent(Stream.concat(retained, later.items().stream()).toList());
        });
    }

    /** Returns the syntax of a mapping with user-defined keys. */
    static ValueSyntax mappingOf(ValueSyntax entry) {
        ValueSyntax mapping = (value, context) -> value
                .mapEntries((_, element) -> isReset(element) ? element : entry.read(element, context));
        return mapping.withMerge((earlier, later) -> mergeEntries(earlier, later, _ -> entry));
    }

    /** Returns the syntax of a mapping with user-defined keys that may also be written as a list of just the keys. */
    static ValueSyntax mappingOrKeyList(ValueSyntax entry) {
        return mappingOf(entry).withPreprocessor((value, _) -> {
            if (value.isMapping()) {
                return value;
            }
            Map<String, YamlValue> entries = new LinkedHashMap<>();
            value.items().forEach(name -> entries.put(name.text(), name.withNull()));
            return value.withContent(entries);
        });
    }

    /** Converts a mapping to a list of its keys if none of its entries has content. */
    static YamlValue toKeyListIfNoValues(YamlValue mapping) {
        return mapping.isMapping() && mapping.children().stream().allMatch(entry -> entry.children().isEmpty())
                ? mapping.withContent(mapping.entries().keySet().stream().map(YamlValue::of).toList())
                : mapping;
    }

    static YamlValue mergeEntries(YamlValue earlier, YamlValue later, Function<String, ValueSyntax> syntaxForKey) {
        Map<String, YamlValue> entries = new LinkedHashMap<>(earlier.entries());
        later.entries().forEach((key, value) -> entries.merge(key, value,
                (first, second) -> first.isPresent() && second.mergeMode() == YamlValue.MergeMode.DEFAULT
                        ? syntaxForKey.apply(key).merge(first, second)
                        : second));
        return later.withContent(entries);
    }

    static boolean isReset(YamlValue value) {
        return value.mergeMode() == YamlValue.MergeMode.RESET;
    }

    /** Removes the {@code !reset} entries; to be called after the last merge. */
    static YamlValue withoutResets(YamlValue value) {
        return value.isMapping()
                ? value.filter(element -> !isReset(element)).mapEntries((_, element) -> withoutResets(element))
                : value;
    }

    private static YamlValue keyValuesToMapping(YamlValue value) {
        if (value.isScalar() && value.text().contains("=")) {
            throw value.error("KEY=VALUE is an entry of a list: put each on a line of its own, after \"- \"");
        }
        return value.isList() ? parseKeyValues(value) : value;
    }

    /** Converts a list of {@code KEY=VALUE} to a mapping. */
    static YamlValue parseKeyValues(YamlValue list) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        for (YamlValue item : list.items()) {
            if (item.isMapping()) {
                throw item.error(
                        "expected - KEY=VALUE, in quotes if it has \": \" in it; or KEY: VALUE and << without the dash");
            }
            if (!item.text().isEmpty()) {
                String[] pair = item.text().split("=", 2);
                entries.put(pair[0], pair.length == 1 ? item.withNull() : item.withContent(pair[1]));
            }
        }
        return list.withContent(entries);
    }

    /**
     * Converts a mapping to a list of {@code KEY=VALUE} if a key contains an unresolved variable, because mapping keys
     * are not interpolated.
     */
    static YamlValue toListIfUnresolvedKeys(YamlValue mapping) {
        return mapping.isMapping() && mapping.entries().keySet().stream().anyMatch(key -> key.contains("$"))
                ? mapping.withContent(List.copyOf(
                        mapping.mapEntries(
                                (key, value) -> value.withContent(value.isPresent() ? key + '=' + value.text() : key))
                                .children()))
                : mapping;
    }

    /** Converts the mapping form of {@code extra_hosts} to a list. A host name may have several addresses. */
    private static YamlValue hostsToList(YamlValue hosts, ReadContext context) {
        return hosts.withContent(hosts.entries().entrySet().stream()
                .flatMap(host -> host.getValue().items().stream()
                        .map(address -> address.withContent(host.getKey() + ':' + address.text())))
                .map(context.budget()::charge).sorted(Comparator.comparing(YamlValue::text)).toList());
    }

    private static YamlValue mergeAny(YamlValue earlier, YamlValue later) {
        return earlier.isMapping() && later.isMapping() ? mergeEntries(earlier, later, _ -> ANY) : later;
    }
}
