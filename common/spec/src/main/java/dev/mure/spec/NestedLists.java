package dev.mure.spec;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Finds the repeated fields of one kind at any depth of a message, by its schema. Thread-safe.
 *
 * @param <E> the type of their elements
 */
public final class NestedLists<E> {

    private final Class<E> elementType;
    private final Predicate<FieldDescriptor> selects;
    /** For each type of message, the fields that are such a list or lead to one. */
    private final Map<Descriptor, List<FieldDescriptor>> paths = new ConcurrentHashMap<>();

    public NestedLists(Class<E> elementType, Predicate<FieldDescriptor> selects) {
        this.elementType = elementType;
        this.selects = field -> field.isRepeated() && selects.test(field);
    }

    /** Returns the elements of all the lists, in the order of the schema. */
    public Stream<E> in(Message message) {
        return paths(message).stream().flatMap(field -> values(message, field).stream()
                .flatMap(value -> selects.test(field) ? Stream.of(elementType.cast(value)) : in((Message) value)));
    }

    /** Returns the message with each element replaced, in the order of {@link #in}. */
    @SuppressWarnings("unchecked") // A message's builder builds the same type.
    public <M extends Message> M map(M message, UnaryOperator<E> mapper) {
        if (paths(message).isEmpty()) {
            return message;
        }
        Message.Builder result = message.toBuilder();
        for (FieldDescriptor field : paths(message)) {
            List<Object> mapped = values(message, field).stream().<Object>map(
                    value -> selects.test(field) ? mapper.apply(elementType.cast(value)) : map((Message) value, mapper))
                    .toList();
            if (!mapped.isEmpty()) {
                result.setField(field, field.isRepeated() ? mapped : mapped.getFirst());
            }
        }
        return (M) result.build();
    }

    private static List<?> values(Message message, FieldDescriptor field) {
        if (field.isRepeated()) {
            return (List<?>) message.getField(field);
        }
        return message.hasField(field) ? List.of(message.getField(field)) : List.of();
    }

    private List<FieldDescriptor> paths(Message message) {
        return paths.computeIfAbsent(message.getDescriptorForType(),
                type -> type.getFields().stream().filter(field -> leadsToList(field, new HashSet<>())).toList());
    }

    private boolean leadsToList(FieldDescriptor field, Set<Descriptor> visited) {
        return selects.test(field)
                || (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && visited.add(field.getMessageType())
                        && field.getMessageType().getFields().stream().anyMatch(next -> leadsToList(next, visited)));
    }
}
