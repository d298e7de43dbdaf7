package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The keys of {@code x-mure} that are named after flags, for one section of a compose file. The CLI derives them from a
 * command and supplies that command's own parser, so that this module knows no flag.
 *
 * @param keys each after the keys that it requires
 * @param composeKeys the Compose key of each of the command's other flags, by the flag's name without dashes
 * @param nestedKeys the keys of the nested form; empty if the section has none
 * @param parser applies values, by key, to a message; throws {@link RejectedFlag}
 */
public record FlagKeys(List<Key> keys, Map<String, String> composeKeys, List<String> nestedKeys,
        BiConsumer<Map<String, List<String>>, Message.Builder> parser) {
    /** The value with which flags switch a setting off. */
    static final String OFF = "none";

    /** Determines the YAML values that a key accepts. */
    public enum Kind {
        TEXT, BOOLEAN,
        /** A number without a unit is in seconds, as elsewhere in a compose file. */
        DURATION,
        /** One value with commas, or a list of its parts. */
        COMMA_SEPARATED,
        /** One value or a list. */
        REPEATED
    }

    /**
     * One key.
     *
     * @param name the flag's name without dashes
     * @param field the path of the field that the flag sets
     * @param formatter writes the field's value, or one element, as the flag takes it, or returns an empty string; null
     *     if the flag takes the notation of the nested form
     */
    public record Key(String name, Kind kind, String field, @Nullable Function<Object, String> formatter) {}

    /** Thrown by the parser. The message follows the key's location. */
    public static final class RejectedFlag extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final @Nullable String value;

        /** Reports a flag that does not fit the other settings. */
        public RejectedFlag(String message) {
            super(message);
            value = null;
        }

        /** Reports a malformed value. */
        public RejectedFlag(String value, String expected) {
            super("invalid value " + InputQuoting.quote(value) + ": expected " + expected);
            this.value = value;
        }
    }

    /** Returns the keys of a top-level section, which may have none. */
    static FlagKeys of(Map<String, FlagKeys> sections, String section) {
        List<String> nestedKeys = section.equals("services") ? ServiceReader.NESTED_KEYS : List.of();
        return sections.getOrDefault(section, new FlagKeys(List.of(), Map.of(), nestedKeys, (_, _) -> {}));
    }

    /** Returns the Compose key for a field of a service's spec; empty if only {@code x-mure} can set it. */
    public static Optional<String> composeKeyOfService(String field) {
        return ProblemLocator.serviceKeyOf(field);
    }

    /** Returns the keys of the nested form of a service. */
    public static List<String> nestedKeysOfService() {
        return ServiceReader.NESTED_KEYS;
    }

    boolean isKey(String name) {
        return keys.stream().anyMatch(key -> key.name().equals(name));
    }

    /** Returns the value of a flag key. Where the name is also a field, a mapping is the nested form. */
    private YamlValue valueOf(Key key, YamlValue extension) {
        YamlValue value = extension.get(key.name());
        return value.isMapping() && nestedKeys.contains(key.name()) ? value.withNull() : value;
    }

    /** Returns the entries that are in the nested form. */
    YamlValue nestedPart(YamlValue extension) {
        YamlValue nested = extension;
        for (Key key : keys) {
            if (valueOf(key, extension).isPresent()) {
                nested = nested.without(key.name());
            }
        }
        Map<String, YamlValue> entries = new LinkedHashMap<>(nested.entries());
        entries.keySet().retainAll(nestedKeys);
        return extension.withContent(entries);
    }

    /** Applies the flag keys to a message. Throws the errors of all keys together, after applying the valid ones. */
    void apply(YamlValue extension, Message.Builder message) {
        ErrorCollector errors = new ErrorCollector();
        extension.entries().forEach((name, value) -> {
            if (!isKey(name) && !nestedKeys.contains(name)) {
                errors.add(value.error("unknown key: " + suggest(name, value)));
            }
        });
        Map<String, List<String>> accepted = new LinkedHashMap<>();
        Set<String> failedScopes = new HashSet<>();
        for (Key key : keys) {
            YamlValue value = valueOf(key, extension);
            try {
                List<String> texts = texts(key, value);
                if (!texts.isEmpty()) {
                    requireNotNested(key, extension);
                    accepted.put(key.name(), texts);
                    // The flags are parsed together, as on a command line. Adding one at a time finds the culprit.
                    parser.accept(accepted, message.clone());
                }
            } catch (ComposeException e) {
                failedScopes.add(scope(key));
                errors.add(e);
            } catch (RejectedFlag e) {
                accepted.remove(key.name());
                // A key that merely lacks an invalid one is no second error.
                if (failedScopes.add(scope(key)) || e.value != null) {
                    errors.add(value.children().stream().filter(item -> item.text().strip().equals(e.value))
                            .reduce((_, later) -> later).orElse(value).error(String.valueOf(e.getMessage())));
                }
            }
        }
        if (!accepted.isEmpty()) {
            parser.accept(accepted, message);
        }
        errors.throwIfAny();
    }

    private void requireNotNested(Key key, YamlValue extension) {
        Optional<YamlValue> nested = ProblemLocator.valueAt(nestedPart(extension), key.field());
        if (nested.isPresent()) {
            throw conflict(extension.get(key.name()), MureExtension.KEY + '.' + key.field(), nested.get());
        }
    }

    static ComposeException conflict(YamlValue value, String otherKey, YamlValue other) {
        return value
                .error("conflicts with " + otherKey + " at " + other.location().fileAndLine()
                        + ": keep one of the two");
    }

    /** Returns the values of the flag. An empty string, such as the result of an unset variable, counts as absent. */
    private static List<String> texts(Key key, YamlValue value) {
        boolean takesList = key.kind() == Kind.REPEATED || key.kind() == Kind.COMMA_SEPARATED;
        List<String> texts = new ArrayList<>();
        for (YamlValue item : takesList && !value.isMapping() ? value.items() : List.of(value)) {
            if (item.isMapping()) {
                throw item.error("expected a value as --" + key.name() + " takes it, not KEY: VALUE");
            }
            String text = item.text().strip();
            if (item.isUnquoted() && text.matches("[0-9][0-9_]*")) {
                text = text.replace("_", "");
            }
            if (!text.isEmpty()) {
                texts.add(switch (key.kind()) {
                    case BOOLEAN -> String.valueOf(Scalars.parseBoolean(item));
                    case DURATION -> text.matches("[0-9.]+") ? text + 's' : text;
                    case TEXT, COMMA_SEPARATED, REPEATED -> text;
                });
            }
        }
        return key.kind() == Kind.COMMA_SEPARATED && !texts.isEmpty() ? List.of(String.join(",", texts)) : texts;
    }

    private String suggest(String name, YamlValue value) {
        String flag = name.replaceFirst("^--", "").replace('_', '-');
        if (composeKeys.containsKey(flag)) {
            return "use the Compose key " + composeKeys.get(flag) + ", outside " + MureExtension.KEY;
        }
        if (composeKeys.containsValue(name)) {
            return "it belongs outside " + MureExtension.KEY;
        }
        // Between braces, a comma ends a value, and its remainder becomes a key.
        String fallback = value.isPresent()
                ? "'mure help x-mure' lists the keys"
                : "if it is part of the value before it, put that value in quotes";
        return InputQuoting.suggest(flag, keys.stream().map(Key::name).toList(),
                InputQuoting.suggest(name, nestedKeys, fallback));
    }

    /** Returns the path that a key shares with the keys that complete it, such as a schedule and its time zone. */
    String scope(Key key) {
        for (Key other : keys) {
            if (isWithin(key.field(), other.name())) {
                return other.name();
            }
            if (isWithin(key.field(), other.field())) {
                return other.field();
            }
        }
        return key.field();
    }

    private static boolean isWithin(String field, String path) {
        return (field + '.').startsWith(path + '.');
    }

    /** Returns the values of the flag keys that set a field, a part of it or a message around it; the closest first. */
    List<YamlValue> sourcesOf(YamlValue extension, String field) {
        List<YamlValue> sources = new ArrayList<>();
        for (Key key : keys) {
            YamlValue value = extension.isMapping() ? valueOf(key, extension) : YamlValue.NULL;
            if (value.isPresent() && (isWithin(field, key.field()) || isWithin(key.field(), field))) {
                sources.add(key.field().equals(field) ? 0 : sources.size(), value);
            }
        }
        return sources;
    }

    /**
     * Prepares an object for being merged with a later one, in which a setting may have another key or the other form:
     * the later one wins then too.
     */
    YamlValue removeOverridden(YamlValue earlierObject, YamlValue laterObject) {
        YamlValue earlier = ProblemLocator.valueAt(earlierObject, MureExtension.KEY).orElse(YamlValue.NULL);
        YamlValue later = ProblemLocator.valueAt(laterObject, MureExtension.KEY).orElse(YamlValue.NULL);
        if (!earlier.isMapping() || !later.isMapping()) {
            return earlierObject;
        }
        for (Key key : keys) {
            YamlValue value = valueOf(key, earlier);
            if (valueOf(key, later).isPresent()) {
                earlier = removeOverridden(earlier, key, later.get(key.name()));
            } else if (value.isPresent() && later.get(key.name()).isMapping() && isWithin(key.field(), key.name())) {
                earlier = earlier.with(key.name(), value.toMapping(key.field().substring(key.name().length() + 1)));
            } else if (ProblemLocator.valueAt(later, key.field()).filter(nested -> !nested.isMapping()).isPresent()
                    && value.isPresent()) {
                earlier = earlier.without(key.name());
            }
        }
        return earlierObject.with(MureExtension.KEY, earlier);
    }

    private YamlValue removeOverridden(YamlValue extension, Key key, YamlValue laterValue) {
        List<Key> others =
                keys.stream().filter(other -> !other.equals(key) && scope(other).equals(scope(key))).toList();
        boolean replacesOthers = (laterValue.isScalar() && List.of("", OFF).contains(laterValue.text())
                && List.of(key.name(), key.field()).contains(scope(key)))
                || others.stream().anyMatch(other -> other.field().equals(key.field()) && extension.has(other.name()));
        YamlValue result = withoutField(extension, key.field());
        for (Key other : others) {
            Optional<YamlValue> nested = ProblemLocator.valueAt(extension, other.field()).filter(YamlValue::isScalar);
            if (replacesOthers) {
                result = result.without(other.name());
            } else if (nested.isPresent() && List.of(key.name(), key.field()).contains(scope(key))) {
                // The later value replaces the mapping that holds this one.
                result = result.with(other.name(), nested.get());
            }
        }
        return result;
    }

    /** Removes a field from the nested form, and the mappings that this leaves empty. */
    static YamlValue withoutField(YamlValue mapping, String path) {
        String[] steps = path.split("\\.", 2);
        if (steps.length == 1) {
            return mapping.without(path);
        }
        YamlValue child = mapping.get(steps[0]);
        return child.isMapping() && !child.children().isEmpty()
                ? mapping.withUnlessEmpty(steps[0], withoutField(child, steps[1]))
                : mapping;
    }

    /** Returns a mapping of the keys whose fields are set in a message. */
    YamlValue write(Message message) {
        YamlValue written = YamlValue.of(Map.of());
        for (Key key : keys) {
            written = written.withUnlessEmpty(key.name(), write(key, message));
        }
        return written;
    }

    private static YamlValue write(Key key, Message message) {
        Object value = message;
        FieldDescriptor field = null;
        for (String name : key.field().split("\\.", -1)) {
            Message parent = (Message) value;
            field = parent.getDescriptorForType().findFieldByName(name);
            if (!field.isRepeated() && !parent.hasField(field)) {
                return YamlValue.NULL;
            }
            value = parent.getField(field);
        }
        Function<Object, String> formatter = key.formatter();
        if (formatter == null) {
            return FieldValues.write(value, Objects.requireNonNull(field));
        }
        List<?> elements = value instanceof List<?> list ? list : List.of(value);
        List<YamlValue> items = elements.stream().map(formatter).filter(text -> !text.isEmpty())
                .map(text -> text.matches("[1-9][0-9]*") ? YamlValue.NULL.withUnquoted(text) : YamlValue.of(text))
                .toList();
        return items.size() == 1 ? items.getFirst() : YamlValue.of(items);
    }
}
