package dev.mure.compose;

import com.google.protobuf.Message;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
        /** A boolean, or absolute paths as for {@link #COMMA_SEPARATED}. */
        BOOLEAN_OR_PATHS,
        /** One value or a list. */
        REPEATED;

        public boolean takesList() {
            return this == COMMA_SEPARATED || this == BOOLEAN_OR_PATHS || this == REPEATED;
        }
    }

    /**
     * One key.
     *
     * @param name the flag's name without dashes
     * @param field the path of the field that the flag sets
     * @param formatter writes the field's value, or one element if the key takes a list, as the flag takes it, or returns an empty string; null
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

        @Nullable String value() {
            return value;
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
    YamlValue valueOf(Key key, YamlValue extension) {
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

    static boolean isWithin(String field, String path) {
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
}
