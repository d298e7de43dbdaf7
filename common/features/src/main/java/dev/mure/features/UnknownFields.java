package dev.mure.features;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Optional;

/**
 * Finds fields in a message that this release does not recognize. They would be stored and forwarded, but never take
 * effect.
 */
public final class UnknownFields {

    private UnknownFields() {}

    /**
     * Returns the location of the first unknown field, for example {@code field 14 of spec.task.container}; empty if
     * there is none.
     *
     * @param name the name of the message
     */
    public static Optional<String> findFirst(String name, Message message) {
        if (!message.getUnknownFields().isEmpty()) {
            return Optional.of(
                    "field " + message.getUnknownFields().asMap().keySet().iterator().next() + " of " + name);
        }
        // Unlike getAllFields, this spares the reflective calls for all scalar fields.
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                    && (field.isRepeated() || message.hasField(field))) {
                Object value = message.getField(field);
                for (Object nested : value instanceof List<?> list ? list : List.of(value)) {
                    Optional<String> found = findFirst(name + '.' + field.getName(), (Message) nested);
                    if (found.isPresent()) {
                        return found;
                    }
                }
            }
        }
        return Optional.empty();
    }
}
