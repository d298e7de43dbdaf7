package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Defines the keys that a mapping may have, and the message fields that they map to. The same table drives validation,
 * merging, reading into a spec and writing from a spec.
 */
final class KeyTable implements ValueSyntax {
    /** The error for an unknown key with no close match lists the valid keys if there are at most this many. */
    private static final int FEW = 12;

    private final Descriptor type;
    private final Map<String, ValueSyntax> forms = new LinkedHashMap<>();
    private final Map<String, List<FieldDescriptor>> paths = new LinkedHashMap<>();
    private final Set<String> synonyms = new HashSet<>();
    private final Map<String, Function<YamlValue, String>> idle = new HashMap<>();

    KeyTable(Descriptor type) {
        this.type = type;
    }

    /** Creates a table whose keys do not map to fields. */
    KeyTable() {
        this(com.google.protobuf.Empty.getDescriptor());
    }

    /** Adds a key that is interpreted by custom code. */
    KeyTable key(String key, ValueSyntax form) {
        forms.put(key, form);
        return this;
    }

    /** Adds keys that have the same names as their fields. */
    KeyTable fields(String... keys) {
        Stream.of(keys).forEach(key -> field(key, key));
        return this;
    }

    KeyTable field(String key, String path) {
        return field(key, path, CommonSyntaxes.of(path(path).getLast()));
    }

    /**
     * Adds a key for the field at the path. If the syntax is itself a key table, its keys fill the message at the path,
     * or this message if the path is empty.
     */
    KeyTable field(String key, String path, ValueSyntax form) {
        paths.put(key, path(path));
        return key(key, form);
    }

    /** Adds an alternative key for a field, which is read but never written. */
    KeyTable synonym(String key, String path) {
        synonyms.add(key);
        return field(key, path);
    }

    /** Adds keys that are accepted but ignored with a warning. */
    KeyTable idle(String why, String... keys) {
        return idle((_, _) -> why, List.of(keys));
    }

    /** Adds ignored keys whose warning depends on the key and its value. */
    KeyTable idle(BiFunction<String, YamlValue, String> why, List<String> keys) {
        for (String key : keys) {
            idle.put(key, value -> why.apply(key, value));
            key(key, CommonSyntaxes.ANY);
        }
        return this;
    }

    KeyTable extended() {
        return key(MureExtension.KEY, CommonSyntaxes.ANY);
    }

    @Override
    public YamlValue read(YamlValue mapping, ReadContext source) {
        return mapping.mapEntries((key, value) -> {
            ValueSyntax form = forms.get(key);
            if (form == null && (!key.startsWith("x-") || key.equals(MureExtension.KEY))) {
                throw value.fault("unknown key: " + advice(key));
            }
            return form == null || !value.isGiven() ? value.emptied() : form.read(value, source);
        }).filter(value -> value.isGiven() || value.merging() != YamlValue.Merging.USUAL);
    }

    @Override
    public YamlValue merge(YamlValue earlier, YamlValue later) {
        return CommonSyntaxes.mergeEntries(earlier, later, key -> forms.getOrDefault(key, CommonSyntaxes.ANY));
    }

    /** Sets the fields for the keys present in the long form, and warns about ignored keys. */
    <B extends Message.Builder> B fill(YamlValue mapping, B message, WarningCollector warnings) {
        warn(mapping, warnings);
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
                sources.addAll(forms.get(key) instanceof KeyTable keys && names.size() < field.size()
                        ? keys.sourcesOf(mapping.get(key), field.subList(names.size(), field.size()))
                        : List.of(mapping.get(key)));
            }
        });
        return sources;
    }

    /** Warns about ignored keys, except those set to {@code false}, which request nothing. */
    void warn(YamlValue mapping, WarningCollector warnings) {
        mapping.entries().forEach((key, value) -> {
            Function<YamlValue, String> why = idle.get(key);
            if (why != null && !(value.isText() && value.text().equals("false"))) {
                warnings.noEffect(value, why.apply(value));
            }
        });
    }

    private void set(String key, YamlValue value, List<FieldDescriptor> path, Message.Builder message, WarningCollector warnings) {
        if (forms.get(key) instanceof KeyTable keys && path.isEmpty()) {
            keys.fill(value, message, warnings);
            return;
        }
        FieldDescriptor field = path.getFirst();
        if (FieldValues.hasFields(field) && !field.isRepeated()) {
            set(key, value, path.subList(1, path.size()), message.getFieldBuilder(field), warnings);
            return;
        }
        Object read = FieldValues.read(value, field, message);
        if (synonyms.contains(key) && message.hasField(field) && !message.getField(field).equals(read)) {
            throw value.fault("differs from what deploy says: keep one of the two");
        }
        message.setField(field, read);
    }

    /** Returns a mapping with the keys for the fields that are set in the message. */
    YamlValue write(Message message) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        paths.forEach((key, path) -> held(message, path).ifPresent(held -> entries.put(key,
                write(key, held, path))));
        entries.keySet().removeAll(synonyms);
        return YamlValue.of(entries).filter(value -> value.isText() || !value.parts().isEmpty());
    }

    private YamlValue write(String key, Object held, List<FieldDescriptor> path) {
        ValueSyntax form = forms.get(key);
        if (form instanceof KeyTable keys) {
            return keys.write((Message) held);
        }
        YamlValue value = FieldValues.write(held, path.getLast());
        // A string list cannot represent an empty string, because the reader skips empty entries.
        return CommonSyntaxes.TEXTS.equals(form) && value.texts().contains("") ? YamlValue.NOTHING : value;
    }

    /** Returns the mapping with its keys in the order of this table. */
    YamlValue ordered(YamlValue mapping) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        forms.forEach((key, form) -> {
            if (mapping.has(key)) {
                entries.put(key, form instanceof KeyTable keys ? keys.ordered(mapping.get(key)) : mapping.get(key));
            }
        });
        return mapping.as(entries);
    }

    private static Optional<Object> held(Message message, List<FieldDescriptor> path) {
        Optional<Object> held = Optional.of(message);
        for (FieldDescriptor field : path) {
            held = held.map(Message.class::cast).filter(part -> field.isRepeated() || part.hasField(field))
                    .map(part -> part.getField(field));
        }
        return held;
    }

    private String advice(String key) {
        return home(key).map(home -> "it belongs under " + home).orElseGet(() -> InputQuoting.advice(key, forms.keySet(),
                forms.size() <= FEW
                        ? "use one of " + String.join(", ", forms.keySet())
                        : "check its spelling and indentation"));
    }

    /** Returns the nested keys under which the key would be valid, in case it is not indented far enough. */
    private Optional<String> home(String key) {
        return forms.entrySet().stream()
                .filter(entry -> entry.getValue() instanceof KeyTable keys && keys.forms.containsKey(key))
                .map(Map.Entry::getKey).reduce((some, other) -> some + " or " + other);
    }

    private List<FieldDescriptor> path(String names) {
        List<FieldDescriptor> path = new ArrayList<>();
        for (String name : names.isEmpty() ? new String[0] : names.split("\\.")) {
            Descriptor parent = path.isEmpty() ? type : path.getLast().getMessageType();
            path.add(Objects.requireNonNull(parent.findFieldByName(name), names));
        }
        return path;
    }
}
