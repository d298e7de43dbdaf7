package dev.mure.features;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.NewValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields set in a message that were introduced after the first feature level.
 *
 * @param level the feature level required to support all of them
 * @param names the sorted field paths, for example {@code task.container.read_only}
 */
public record NewFields(int level, Set<String> names) {

    /** No new fields: every release supports the message. */
    public static final NewFields NONE = new NewFields(FeatureLevel.FIRST, Set.of());

    /**
     * A field that is new or may contain something new. Most message types have none, and are not scanned.
     *
     * @param values the feature levels of this field's new values, by name
     */
    private record Place(FieldDescriptor field, int level, Map<String, Integer> values) {}

    private static final Pattern WORD = Pattern.compile("[\\w.-]+");
    private static final Map<Descriptor, List<Place>> PLACES = new ConcurrentHashMap<>();

    /** Finds the new fields that are set in a message. */
    public static NewFields in(Message message) {
        if (placesIn(message.getDescriptorForType()).isEmpty()) {
            return NONE;
        }
        Search search = new Search();
        search.look("", message);
        return search.names.isEmpty() ? NONE : new NewFields(search.level, search.names);
    }

    /** Returns a copy with an additional field that does not raise the level. */
    public NewFields and(String name) {
        Set<String> more = new TreeSet<>(names);
        more.add(name);
        return new NewFields(level, more);
    }

    /** Returns the union with other fields. */
    public NewFields and(NewFields others) {
        Set<String> more = new TreeSet<>(names);
        more.addAll(others.names);
        return new NewFields(Math.max(level, others.level), more);
    }

    /**
     * Returns a human-readable list of the fields: {@code read_only, init}. A mutation kind is omitted if one of its
     * fields is listed, because the field is more specific.
     */
    public String summary() {
        return names.stream().filter(name -> !isKindOfChange(name))
                .map(name -> name.replaceFirst("^[^=]*\\.", "")).distinct()
                .collect(Collectors.joining(", "));
    }

    private boolean isKindOfChange(String name) {
        return name.startsWith("mutations.") && name.indexOf('.') == name.lastIndexOf('.')
                && names.stream().anyMatch(other -> other.startsWith(name + '.'));
    }

    private static final class Search {
        private final Set<String> names = new TreeSet<>();
        private int level = FeatureLevel.FIRST;

        private void note(String name, int since) {
            names.add(name);
            level = Math.max(level, since);
        }

        private void look(String path, Message message) {
            for (Place place : placesIn(message.getDescriptorForType())) {
                FieldDescriptor field = place.field;
                int count = field.isRepeated() ? message.getRepeatedFieldCount(field) : message.hasField(field) ? 1 : 0;
                String name = path + field.getName();
                if (count > 0 && place.level > FeatureLevel.FIRST) {
                    note(name, place.level);
                }
                boolean looksInside =
                        !place.values.isEmpty() || field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
                for (int i = 0; i < count && looksInside; i++) {
                    Object value = field.isRepeated() ? message.getRepeatedField(field, i) : message.getField(field);
                    if (!place.values.isEmpty()) {
                        namesOf(value).forEach(word -> Optional.ofNullable(place.values.get(word))
                                .ifPresent(since -> note(name + '=' + word, since)));
                    }
                    if (value instanceof Message part) {
                        look(name + '.', part);
                    }
                }
            }
        }
    }

    /** Returns the lower-case names by which {@code new_value} can refer to a value. */
    private static Stream<String> namesOf(Object value) {
        Stream<String> names = switch (value) {
            case EnumValueDescriptor constant -> Stream.of(constant.getName());
            case Message message -> message.getAllFields().keySet().stream().map(FieldDescriptor::getName);
            default -> WORD.matcher(value.toString()).results().limit(1).map(MatchResult::group)
                    .flatMap(word -> Stream.of(word, word.replaceFirst("^(\\w+\\.\\w+\\.).+", "$1*")).distinct());
        };
        return names.map(name -> name.toLowerCase(Locale.ROOT));
    }

    private static Map<String, Integer> newValues(FieldDescriptor field) {
        return field.getOptions().getExtension(FeatureOptions.newValue).stream()
                .collect(Collectors.toMap(value -> value.getName().toLowerCase(Locale.ROOT), NewValue::getSinceLevel));
    }

    private static List<Place> placesIn(Descriptor type) {
        List<Place> known = PLACES.get(type);
        if (known == null) {
            known = findPlaces(type);
            PLACES.put(type, known);
        }
        return known;
    }

    /** The recursion terminates because no message in the schema contains its own type. */
    private static List<Place> findPlaces(Descriptor type) {
        List<Place> places = new ArrayList<>();
        for (FieldDescriptor field : type.getFields()) {
            int level = FeatureLevel.of(field.getOptions().getExtension(FeatureOptions.sinceLevel));
            boolean holdsNew = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                    && !placesIn(field.getMessageType()).isEmpty();
            Map<String, Integer> values = newValues(field);
            if (level > FeatureLevel.FIRST || holdsNew || !values.isEmpty()) {
                places.add(new Place(field, level, values));
            }
        }
        return List.copyOf(places);
    }
}
