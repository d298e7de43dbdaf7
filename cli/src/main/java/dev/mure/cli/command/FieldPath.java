package dev.mure.cli.command;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import java.util.ArrayList;
import java.util.List;

/**
 * The path to a field in nested protobuf messages.
 *
 * @param steps one field per nesting level
 */
public record FieldPath(List<FieldDescriptor> steps) {

    /** Parses a path such as {@code task.container.image}. */
    public static FieldPath of(String path, MessageOrBuilder message) {
        List<FieldDescriptor> steps = new ArrayList<>();
        Descriptor type = message.getDescriptorForType();
        for (String name : path.split("\\.", -1)) {
            FieldDescriptor field = type.findFieldByName(name);
            if (field == null) {
                throw new IllegalArgumentException(
                        "path: " + path + " (expected: a field of " + type.getFullName() + ")");
            }
            steps.add(field);
            type = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE ? field.getMessageType() : type;
        }
        return new FieldPath(List.copyOf(steps));
    }

    /** Returns the field at the end of the path. */
    public FieldDescriptor last() {
        return steps.getLast();
    }

    /** Returns the field's value, or its default if it is not set. */
    public Object get(MessageOrBuilder message) {
        MessageOrBuilder parent = message;
        for (FieldDescriptor step : steps.subList(0, steps.size() - 1)) {
            parent = (Message) parent.getField(step);
        }
        return parent.getField(last());
    }

    /** Sets the field, creating the enclosing messages if necessary. */
    public void set(Message.Builder message, Object value) {
        Message.Builder parent = message;
        for (FieldDescriptor step : steps.subList(0, steps.size() - 1)) {
            parent = parent.getFieldBuilder(step);
        }
        parent.setField(last(), value);
    }
}
