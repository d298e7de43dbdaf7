package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Defines the keys that a mapping may have, and the message fields that they map to. The same table drives validation,
 * merging, reading into a spec and writing from a spec.
 */
final class KeyTable implements ValueSyntax {
    /** The error for an unknown key with no close match lists the valid keys if there are at most this many. */
    private static final int MAX_LISTED_KEYS = 12;

    private final Descriptor type;
    private final Map<String, ValueSyntax> syntaxes = new LinkedHashMap<>();
    private final Map<String, List<FieldDescriptor>> paths = new LinkedHashMap<>();
    private final Set<String> aliases = new HashSet<>();
    private final Map<String, String> ignoreReasons = new HashMap<>();
    private boolean keepsUnknownKeys;

    KeyTable(Descriptor type) {
        this.type = type;
    }

    /** Creates a table whose keys do not map to fields. */
    KeyTable() {
        this(com.google.protobuf.Empty.getDescriptor());
    }

    /** Adds a key that is interpreted by custom code. */
    KeyTable key(String key, ValueSyntax syntax) {
        syntaxes.put(key, syntax);
        return this;
    }

    /** Adds keys that have the same names as their fields. */
    KeyTable fields(String... keys) {
        Stream.of(keys).forEach(key -> field(key, key));
        return this;
    }

    KeyTable field(String key, String path) {
        return field(key, path, CommonSyntaxes.of(resolvePath(path).getLast()));
    }

    /**
     * Adds a key for the field at the path. If the syntax is itself a key table, its keys fill the message at the path,
     * or this message if the path is empty.
     */
    KeyTable field(String key, String path, ValueSyntax syntax) {
        paths.put(key, resolvePath(path));
        return key(key, syntax);
    }

    /** Adds an alternative key for a field, which is read but never written. */
    KeyTable alias(String key, String path) {
        aliases.add(key);
        return field(key, path);
    }

    /** Adds keys that are accepted but ignored with a warning. */
    KeyTable ignore(String reason, String... keys) {
        for (String key : keys) {
            ignoreReasons.put(key, reason);
            key(key, CommonSyntaxes.ANY);
        }
        return this;
    }

    KeyTable withExtension() {
        return key(MureExtension.KEY, CommonSyntaxes.ANY);
    }

    /** Makes {@link #read} keep unknown keys, for a mapping that is validated only if it is used. */
    KeyTable keepUnknownKeys() {
        keepsUnknownKeys = true;
        return this;
    }

    /** Rejects the keys that {@link #keepUnknownKeys} has let pass. */
    void requireKnownKeys(YamlValue mapping) {
        mapping.entries().forEach((key, value) -> {
            if (isUnknown(key)) {
                throw unknownKeyError(key, value);
            }
        });
    }

    private boolean isUnknown(String key) {
        return !syntaxes.containsKey(key) && (!key.startsWith("x-") || key.equals(MureExtension.KEY));
    }

    private ComposeException unknownKeyError(String key, YamlValue value) {
        return value.error("unknown key: " + suggest(key));
    }

    @Override
    public YamlValue read(YamlValue mapping, ReadContext context) {
        return mapping.mapEntries((key, value) -> {
            if (isUnknown(key)) {
                if (keepsUnknownKeys) {
                    return value;
                }
                throw unknownKeyError(key, value);
            }
            ValueSyntax syntax = syntaxes.get(key);
            return syntax == null || !value.isPresent() ? value.withNull() : syntax.read(value, context);
        }).filter(value -> value.isPresent() || value.mergeMode() != YamlValue.MergeMode.DEFAULT);
    }

    @Override
    public YamlValue merge(YamlValue earlier, YamlValue later) {
        return CommonSyntaxes.mergeEntries(earlier, later, key -> syntaxes.getOrDefault(key, CommonSyntaxes.ANY));
    }

    /** Sets the fields for the keys present in the long form, and warns about ignored keys. */
    <B extends Message.Builder> B fill(YamlValue mapping, B message, WarningCollector warnings) {
        warnAboutIgnored(mapping, warnings);
        ErrorCollector errors = new ErrorCollector();
        paths.forEach((key, path) -> {
            if (mapping.has(key)) {
                errors.run(() -> set(key, mapping.get(key), path, message, warnings));
            }
        });
        errors.throwIfAny();
        return message;
    }

    /** Returns the values from which {@link #fill} sets the field at a path of schema names. */
    List<YamlValue> sourcesOf(YamlValue mapping, List<String> field) {
        List<YamlValue> sources = new ArrayList<>();
        paths.forEach((key, path) -> {
            List<String> names = path.stream().map(FieldDescriptor::getName).toList();
            if (mapping.has(key) && names.equals(field.subList(0, Math.min(names.size(), field.size())))) {
                sources.addAll(syntaxes.get(key) instanceof KeyTable keys && names.size() < field.size()
                        ? keys.sourcesOf(mapping.get(key), field.subList(names.size(), field.size()))
                        : List.of(mapping.get(key)));
            }
        });
        return sources;
    }

    /** Returns the key, with its parents, that sets the field at a path of schema names. */
    Optional<String> keyOf(List<String> field) {
        for (Map.Entry<String, List<FieldDescriptor>> entry : paths.entrySet()) {
            String key = entry.getKey();
            List<String> names = entry.getValue().stream().map(FieldDescriptor::getName).toList();
            if (names.equals(field)) {
                return Optional.of(key);
            }
            if (syntaxes.get(key) instanceof KeyTable keys && names.size() < field.size()
                    && names.equals(field.subList(0, names.size()))) {
                Optional<String> nested = keys.keyOf(field.subList(names.size(), field.size()));
                if (nested.isPresent()) {
                    return Optional.of(key + '.' + nested.get());
                }
            }
        }
        return Optional.empty();
    }

    /** Warns about ignored keys, except those set to {@code false}, which request nothing. */
    void warnAboutIgnored(YamlValue mapping, WarningCollector warnings) {
        mapping.entries().forEach((key, value) -> {
            String reason = ignoreReasons.get(key);
            if (reason != null && !(value.isScalar() && value.text().equals("false"))) {
                warnings.addNoEffect(value, reason);
            }
        });
    }

    private void set(String key, YamlValue value, List<FieldDescriptor> path, Message.Builder message,
            WarningCollector warnings) {
        if (syntaxes.get(key) instanceof KeyTable keys && path.isEmpty()) {
            keys.fill(value, message, warnings);
            return;
        }
        FieldDescriptor field = path.getFirst();
        if (FieldValues.isNestedMessage(field) && !field.isRepeated()) {
            set(key, value, path.subList(1, path.size()), message.getFieldBuilder(field), warnings);
            return;
        }
        Object fieldValue = FieldValues.read(value, field, message);
        if (aliases.contains(key) && message.hasField(field) && !message.getField(field).equals(fieldValue)) {
            throw value.error("conflicts with the value under deploy: keep one of the two");
        }
        message.setField(field, fieldValue);
    }

    /** Returns a mapping with the keys for the fields that are set in the message. */
    YamlValue write(Message message) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        paths.forEach((key, path) -> valueAt(message, path).ifPresent(fieldValue -> entries.put(key,
                write(key, fieldValue, path))));
        entries.keySet().removeAll(aliases);
        return YamlValue.of(entries).filter(value -> value.isScalar() || !value.children().isEmpty());
    }

    private YamlValue write(String key, Object fieldValue, List<FieldDescriptor> path) {
        ValueSyntax syntax = syntaxes.get(key);
        if (syntax instanceof KeyTable keys) {
            return keys.write((Message) fieldValue);
        }
        YamlValue value = FieldValues.write(fieldValue, path.getLast());
        // A string list cannot represent an empty string, because the reader skips empty entries.
        return CommonSyntaxes.STRING_LIST.equals(syntax) && value.strings().contains("") ? YamlValue.NULL : value;
    }

    /** Returns the mapping with its keys in the order of this table. */
    YamlValue sortKeys(YamlValue mapping) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        syntaxes.forEach((key, syntax) -> {
            if (mapping.has(key)) {
                entries.put(key, syntax instanceof KeyTable keys ? keys.sortKeys(mapping.get(key)) : mapping.get(key));
            }
        });
        if (keepsUnknownKeys) {
            mapping.entries().forEach(entries::putIfAbsent);
        }
        return mapping.withContent(entries);
    }

    private static Optional<Object> valueAt(Message message, List<FieldDescriptor> path) {
        Optional<Object> fieldValue = Optional.of(message);
        for (FieldDescriptor field : path) {
            fieldValue =
                    fieldValue.map(Message.class::cast).filter(current -> field.isRepeated() || current.hasField(field))
                            .map(current -> current.getField(field));
        }
        return fieldValue;
    }

    private String suggest(String key) {
        return findParentKey(key).map(parentKey -> "it belongs under " + parentKey)
                .orElseGet(() -> InputQuoting.suggest(key, syntaxes.keySet(),
                        syntaxes.size() <= MAX_LISTED_KEYS
                                ? "use one of " + String.join(", ", syntaxes.keySet())
                                : "check its spelling and indentation"));
    }

    /** Returns the nested keys under which the key would be valid, in case it is not indented far enough. */
    private Optional<String> findParentKey(String key) {
        return syntaxes.entrySet().stream()
                .filter(entry -> entry.getValue() instanceof KeyTable keys && keys.syntaxes.containsKey(key))
                .map(Map.Entry::getKey).reduce((first, second) -> first + " or " + second);
    }

    private List<FieldDescriptor> resolvePath(String names) {
        List<FieldDescriptor> path = new ArrayList<>();
        for (String name : names.isEmpty() ? new String[0] : names.split("\\.")) {
            Descriptor parent = path.isEmpty() ? type : path.getLast().getMessageType();
            path.add(Objects.requireNonNull(parent.findFieldByName(name), names));
        }
        return path;
    }
}
