package dev.mure.docker;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.DockerOptions;
import dev.mure.v1.Label;
import dev.mure.v1.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts spec messages to Docker's JSON structure. The schema defines the field names, their order, and which fields
 * are omitted when empty.
 */
public final class SpecDocument {
    private static final String ELSEWHERE = "-";

    private SpecDocument() {}

    public static TemplateObject of(Message part) {
        TemplateObject document = new TemplateObject();
        for (FieldDescriptor field : part.getDescriptorForType().getFields()) {
            OneofDescriptor choice = field.getRealContainingOneof();
            if (choice == null) {
                put(document, part, field);
            } else if (choice.getField(0).equals(field)) {
                document.put(DockerText.capital(choice.getName()), choice(part, choice));
            }
        }
        return document;
    }

    private static void put(TemplateObject document, Message part, FieldDescriptor field) {
        String name = name(field);
        if (name.equals(ELSEWHERE)) {
            return;
        }
        Object value = value(part, field);
        if (field.getOptions().getExtension(DockerOptions.dockerAlways) || !isEmpty(part, field)) {
            document.put(name, value);
        } else if (value instanceof TemplateObject shape) {
            document.leaveOutObject(name, shape);
        } else {
            document.leaveOut(name, value instanceof List || value instanceof Map ? null : value);
        }
    }

    /** Converts a oneof, for example to {@code "Mode": {"Replicated": {"Replicas": 3}}}. */
    private static TemplateObject choice(Message part, OneofDescriptor choice) {
        TemplateObject document = new TemplateObject();
        for (FieldDescriptor field : choice.getFields()) {
            TemplateObject value = of((Message) part.getField(field));
            if (part.hasField(field)) {
                document.put(name(field), value);
            } else {
                document.leaveOutObject(name(field), value);
            }
        }
        return document;
    }

    /**
     * Returns Docker's name for a field: {@code stop_signal} becomes {@code StopSignal}, unless the schema specifies
     * another name.
     */
    static String name(FieldDescriptor field) {
        String given = field.getOptions().getExtension(DockerOptions.dockerName);
        return given.isEmpty() ? DockerText.capital(field.getJsonName()) : given;
    }

    /** True if the field is empty, whether or not it was set explicitly: a delay of 0 s counts as empty. */
    private static boolean isEmpty(Message part, FieldDescriptor field) {
        if (field.isRepeated()) {
            return part.getRepeatedFieldCount(field) == 0;
        }
        return part.getField(field) instanceof Message message
                ? message.equals(message.getDefaultInstanceForType())
                : !part.hasField(field);
    }

    private static @Nullable Object value(Message part, FieldDescriptor field) {
        Object value = part.getField(field);
        if (!(value instanceof List<?> list)) {
            return value(value);
        }
        if (isLabels(field)) {
            return LabelJson.map(list.stream().map(Label.class::cast).toList());
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (Object element : list) {
            values.add(value(element));
        }
        return values;
    }

    /** True if the field is a list of labels, which JSON represents as an object with arbitrary keys. */
    public static boolean isLabels(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                && field.getMessageType().equals(Label.getDescriptor());
    }

    private static @Nullable Object value(Object value) {
        return switch (value) {
            case Duration duration -> DockerText.of(duration);
            case Share share -> share(share);
            case Message part -> of(part);
            case EnumValueDescriptor constant -> word(constant);
            case Float ratio -> DockerText.decimal(ratio);
            default -> value;
        };
    }

    /**
     * Returns Docker's name for an enum value. The unspecified value maps to the first real one; it does not occur in
     * the complete specs that managers return.
     */
    public static String word(EnumValueDescriptor constant) {
        EnumValueDescriptor chosen = constant.getNumber() == 0 ? constant.getType().getValue(1) : constant;
        return chosen.getName().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Converts a share to a number, as in Docker, or to a string such as {@code 25%}. */
    private static Object share(Share share) {
        return share.getKindCase() == Share.KindCase.PERCENT
                ? ShareText.print(share)
                : Integer.valueOf(share.getCount());
    }
}
