package dev.mure.docker;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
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
    private static final String WRITTEN_ELSEWHERE = "-";

    private static final SpecDocument FOR_TEMPLATES = new SpecDocument(true);
    private static final SpecDocument FOR_JSON = new SpecDocument(false);

    /** Templates can read the omitted fields, which are most of a spec's. */
    private final boolean withOmitted;

    private SpecDocument(boolean withOmitted) {
        this.withOmitted = withOmitted;
    }

    public static TemplateObject of(Message source) {
        return FOR_TEMPLATES.convert(source);
    }

    /** Like {@link #of}, for a document that is only written as JSON. */
    static TemplateObject forJson(Message source) {
        return FOR_JSON.convert(source);
    }

    private TemplateObject convert(Message source) {
        TemplateObject document = new TemplateObject();
        for (FieldDescriptor field : source.getDescriptorForType().getFields()) {
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof == null) {
                put(document, source, field);
            } else if (oneof.getField(0).equals(field)) {
                document.put(DockerText.capitalize(oneof.getName()), oneofToDocument(source, oneof));
            }
        }
        return document;
    }

    private void put(TemplateObject document, Message source, FieldDescriptor field) {
        boolean omitted = isEmpty(source, field) && !field.getOptions().getExtension(DockerOptions.dockerAlways);
        if (omitted && !withOmitted) {
            return;
        }
        String name = dockerName(field);
        if (name.equals(WRITTEN_ELSEWHERE)) {
            return;
        }
        Object value = value(source, field);
        if (!omitted) {
            document.put(name, value);
        } else if (value instanceof TemplateObject shape) {
            document.putOmittedObject(name, shape);
        } else {
            document.putOmitted(name, value instanceof List || value instanceof Map ? null : value);
        }
    }

    /** Converts a oneof, for example to {@code "Mode": {"Replicated": {"Replicas": 3}}}. */
    private TemplateObject oneofToDocument(Message source, OneofDescriptor oneof) {
        TemplateObject document = new TemplateObject();
        for (FieldDescriptor field : oneof.getFields()) {
            TemplateObject value = convert((Message) source.getField(field));
            if (source.hasField(field)) {
                document.put(dockerName(field), value);
            } else {
                document.putOmittedObject(dockerName(field), value);
            }
        }
        return document;
    }

    /**
     * Returns Docker's name for a field: {@code stop_signal} becomes {@code StopSignal}, unless the schema specifies
     * another name.
     */
    static String dockerName(FieldDescriptor field) {
        String explicitName = field.getOptions().getExtension(DockerOptions.dockerName);
        return explicitName.isEmpty() ? DockerText.capitalize(field.getJsonName()) : explicitName;
    }

    /** True if the field is empty, whether or not it was set explicitly: a delay of 0 s counts as empty. */
    private static boolean isEmpty(Message source, FieldDescriptor field) {
        if (field.isRepeated()) {
            return source.getRepeatedFieldCount(field) == 0;
        }
        return source.getField(field) instanceof Message message
                ? message.equals(message.getDefaultInstanceForType())
                : !source.hasField(field);
    }

    private @Nullable Object value(Message source, FieldDescriptor field) {
        Object value = source.getField(field);
        if (!(value instanceof List<?> list)) {
            return value(value);
        }
        if (isLabels(field)) {
            return LabelJson.toMap(list.stream().map(Label.class::cast).toList());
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

    private @Nullable Object value(Object value) {
        return switch (value) {
            case Duration duration -> ProtoTime.toDuration(duration);
            case Share share -> shareValue(share);
            case Message source -> convert(source);
            case EnumValueDescriptor constant -> enumName(constant);
            case Float ratio -> DockerText.decimal(ratio);
            default -> value;
        };
    }

    /**
     * Returns Docker's name for an enum value. The unspecified value maps to the first real one; it does not occur in
     * the complete specs that managers return.
     */
    public static String enumName(EnumValueDescriptor constant) {
        EnumValueDescriptor effective = constant.getNumber() == 0 ? constant.getType().getValue(1) : constant;
        return effective.getName().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Converts a share to a number, as in Docker, or to a string such as {@code 25%}. */
    private static Object shareValue(Share share) {
        return share.getKindCase() == Share.KindCase.PERCENT
                ? ShareText.format(share)
                : Integer.valueOf(share.getCount());
    }
}
