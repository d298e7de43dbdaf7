package dev.mure.compose;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.DockerText;
import dev.mure.docker.SpecDocument;
import dev.mure.docker.text.CpuAmount;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Domain;
import dev.mure.v1.Label;
import dev.mure.v1.Share;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts the value of any schema field from and to YAML. The field's type and name determine the format. */
final class FieldValues {
    private FieldValues() {}

    /** True if the field is a message that is written as a mapping of its fields. */
    static boolean isNestedMessage(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && !isDuration(field)
                && !field.getMessageType().equals(Share.getDescriptor());
    }

    /** Returns a value that can be assigned to the given field of the message. */
    static Object read(YamlValue value, FieldDescriptor field, Message.Builder message) {
        if (SpecDocument.isLabels(field)) {
            return toLabels(value);
        }
        return field.isRepeated()
                ? value.items().stream().map(item -> readElement(item, field, message)).toList()
                : readElement(value, field, message);
    }

    private static Object readElement(YamlValue value, FieldDescriptor field, Message.Builder message) {
        if (value.isScalar() && isNestedMessage(field) && field.getMessageType().equals(Domain.getDescriptor())) {
            return DomainKeys.parse(value);
        }
        return isNestedMessage(field)
                ? MureExtension.apply(value, message.newBuilderForField(field)).build()
                : readScalar(value, field);
    }

    static Object readScalar(YamlValue value, FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case STRING -> value.text();
            case BOOLEAN -> Scalars.parseBoolean(value);
            case INT -> isMode(field) ? Scalars.parseFileMode(value) : Scalars.parseUnsignedInt(value);
            case LONG -> isCpus(field)
                    ? Scalars.parse(value, CpuAmount.EXPECTED, CpuAmount::parse)
                    : isSize(field) ? Scalars.size(value) : Scalars.parseLong(value);
            case FLOAT -> Scalars.parse(value, "a number such as 0.25",
                    text -> DockerText.decimal(Float.parseFloat(text)).floatValue());
            case ENUM -> readEnum(value, field);
            case BYTE_STRING -> readBytes(value);
            case MESSAGE -> isDuration(field)
                    ? Scalars.parseDuration(value)
                    : Scalars.parse(value, ShareText.EXPECTED, ShareText::parse);
            case DOUBLE ->
                    throw new IllegalArgumentException("field: " + field + " (expected: of a type that specs have)");
        };
    }

    static YamlValue write(Object value, FieldDescriptor field) {
        return switch (value) {
            case List<?> labels when SpecDocument.isLabels(field) -> toMapping(labels);
            case List<?> list -> YamlValue.of(list.stream().map(item -> write(item, field)).toList());
            case String text -> YamlValue.of(text);
            case Integer mode when isMode(field) -> YamlValue.NULL.withUnquoted('0' + Integer.toOctalString(mode));
            case Integer count -> YamlValue.NULL.withUnquoted(Integer.toUnsignedString(count));
            case Long cpus when isCpus(field) -> YamlValue.of(CpuAmount.format(cpus));
            case Long bytes when isSize(field) -> YamlValue.of(Scalars.size(bytes));
            case Float number -> YamlValue.NULL.withUnquoted(DockerText.decimal(number).toPlainString());
            case EnumValueDescriptor constant -> YamlValue.of(SpecDocument.enumName(constant));
            case ByteString bytes ->
                    YamlValue.of(Base64.getMimeEncoder().encodeToString(bytes.toByteArray()).replace("\r", ""));
            case Duration duration -> YamlValue.of(GoDuration.format(ProtoTime.toDuration(duration)));
            case Share share -> YamlValue.NULL.withUnquoted(ShareText.format(share));
            case Message message -> MureExtension.diff(message.getDefaultInstanceForType(), message);
            default -> YamlValue.NULL.withUnquoted(value);
        };
    }

    /** Converts a mapping to labels, sorted by key. */
    static List<Label> toLabels(YamlValue mapping) {
        return new TreeMap<>(mapping.entries()).entrySet().stream()
                .map(entry -> Label.newBuilder().setKey(entry.getKey()).setValue(entry.getValue().text()).build())
                .toList();
    }

    static YamlValue toMapping(List<?> labels) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        labels.stream().map(Label.class::cast)
                .forEach(label -> entries.put(label.getKey(), YamlValue.of(label.getValue())));
        return YamlValue.of(entries);
    }

    private static EnumValueDescriptor readEnum(YamlValue value, FieldDescriptor field) {
        List<EnumValueDescriptor> constants = field.getEnumType().getValues().stream().skip(1).toList();
        List<String> names = constants.stream().map(SpecDocument::enumName).toList();
        return constants.get(names.indexOf(Scalars.parseChoice(value, names)));
    }

    private static ByteString readBytes(YamlValue value) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(value.text().replaceAll("\\s", "")));
        } catch (IllegalArgumentException e) {
            throw value.error("expected Base64");
        }
    }

    private static boolean isDuration(FieldDescriptor field) {
        return field.getMessageType().equals(Duration.getDescriptor());
    }

    private static boolean isMode(FieldDescriptor field) {
        return field.getName().equals("mode");
    }

    private static boolean isCpus(FieldDescriptor field) {
        return field.getName().equals("nano_cpus");
    }

    private static boolean isSize(FieldDescriptor field) {
        return field.getName().endsWith("_bytes");
    }
}
