package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.SpecDocument;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Implements the nested form of {@code x-mure}, which sets any field by its schema name and overrides the standard Compose keys. Mappings
 * are merged, lists are replaced, and null clears a field or label.
 */
final class MureExtension {
    static final String KEY = "x-mure";

    private MureExtension() {}

    static <B extends Message.Builder> B apply(YamlValue fields, B message) {
        Descriptor type = message.getDescriptorForType();
        fields.entries().forEach((name, value) -> {
            FieldDescriptor field = type.findFieldByName(name);
            if (field == null) {
                List<String> names = type.getFields().stream().map(FieldDescriptor::getName).toList();
                throw value.error("unknown key: " + InputQuoting.suggest(name, names,
                        names.isEmpty() ? "leave it out" : "use one of " + String.join(", ", names)));
            } else if (!value.isPresent()) {
                message.clearField(field);
            } else if (SpecDocument.isLabels(field)) {
                YamlValue merged = CommonSyntaxes.ANY.merge(FieldValues.write(message.getField(field), field), value);
                message.setField(field, FieldValues.toLabels(merged.filter(YamlValue::isPresent)));
            } else if (FieldValues.isNestedMessage(field) && !field.isRepeated()) {
                message.setField(field, apply(value, ((Message) message.getField(field)).toBuilder()).build());
            } else {
                message.setField(field, FieldValues.read(value, field, message));
            }
        });
        return message;
    }

    /** Returns the {@code x-mure} value that turns {@code actual} into {@code desired}; empty if they are equal. */
    static YamlValue diff(Message actual, Message desired) {
        Map<String, YamlValue> fields = new LinkedHashMap<>();
        for (FieldDescriptor field : desired.getDescriptorForType().getFields()) {
            Object actualValue = actual.getField(field);
            Object desiredValue = desired.getField(field);
            if (actualValue.equals(desiredValue)
                    && (field.isRepeated() || actual.hasField(field) == desired.hasField(field))) {
                continue;
            }
            if (SpecDocument.isLabels(field)) {
                fields.put(field.getName(),
                        diffLabels(FieldValues.write(actualValue, field), FieldValues.write(desiredValue, field)));
            } else if (!field.isRepeated() && !desired.hasField(field)) {
                fields.put(field.getName(), YamlValue.NULL);
            } else if (!field.isRepeated() && FieldValues.isNestedMessage(field)) {
                fields.put(field.getName(), diff((Message) actualValue, (Message) desiredValue));
            } else {
                fields.put(field.getName(), FieldValues.write(desiredValue, field));
            }
        }
        return YamlValue.of(fields);
    }

    private static YamlValue diffLabels(YamlValue actual, YamlValue desired) {
        Map<String, YamlValue> labels = new TreeMap<>(actual.mapEntries((_, _) -> YamlValue.NULL).entries());
        labels.putAll(desired.entries());
        labels.entrySet().removeIf(label -> label.getValue().equals(actual.get(label.getKey())));
        return YamlValue.of(labels);
    }
}
