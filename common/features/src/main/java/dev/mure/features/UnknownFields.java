package dev.mure.features;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Map;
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
        if (!message.getUnknownFields().asMap().isEmpty()) {
            return Optional.of(
                    "field " + message.getUnknownFields().asMap().keySet().iterator().next() + " of " + name);
        }
        for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
            if (entry.getKey().getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                String path = name + '.' + entry.getKey().getName();
                for (Object nested : entry.getValue() instanceof List<?> list ? list : List.of(entry.getValue())) {
                    Optional<String> found = findFirst(path, (Message) nested);
                    if (found.isPresent()) {
                        return found;
                    }
                }
            }
        }
        return Optional.empty();
    }
}
