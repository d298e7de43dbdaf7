package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.docker.SpecDocument;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Implements {@code x-mure}, which sets any field by its schema name and overrides the standard Compose keys. Mappings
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
                throw value.fault("unknown key: " + InputQuoting.advice(name, names,
                        names.isEmpty() ? "leave it out" : "use one of " + String.join(", ", names)));
            } else if (!value.isGiven()) {
                message.clearField(field);
            } else if (SpecDocument.isLabels(field)) {
                YamlValue merged = CommonSyntaxes.ANY.merge(FieldValues.write(message.getField(field), field), value);
                message.setField(field, FieldValues.labels(merged.filter(YamlValue::isGiven)));
            } else if (FieldValues.hasFields(field) && !field.isRepeated()) {
                message.setField(field, apply(value, ((Message) message.getField(field)).toBuilder()).build());
            } else {
                message.setField(field, FieldValues.read(value, field, message));
            }
        });
        return message;
    }

    /** Returns the {@code x-mure} value that turns {@code actual} into {@code desired}; empty if they are equal. */
    static YamlValue between(Message found, Message wanted) {
        Map<String, YamlValue> fields = new LinkedHashMap<>();
        for (FieldDescriptor field : wanted.getDescriptorForType().getFields()) {
            Object was = found.getField(field);
            Object is = wanted.getField(field);
            if (was.equals(is) && (field.isRepeated() || found.hasField(field) == wanted.hasField(field))) {
                continue;
            }
            if (SpecDocument.isLabels(field)) {
                fields.put(field.getName(), labelsBetween(FieldValues.write(was, field), FieldValues.write(is, field)));
            } else if (!field.isRepeated() && !wanted.hasField(field)) {
                fields.put(field.getName(), YamlValue.NOTHING);
            } else if (!field.isRepeated() && FieldValues.hasFields(field)) {
                fields.put(field.getName(), between((Message) was, (Message) is));
            } else {
                fields.put(field.getName(), FieldValues.write(is, field));
            }
        }
        return YamlValue.of(fields);
    }

    private static YamlValue labelsBetween(YamlValue found, YamlValue wanted) {
        Map<String, YamlValue> labels = new TreeMap<>(found.mapEntries((_, _) -> YamlValue.NOTHING).entries());
        labels.putAll(wanted.entries());
        labels.entrySet().removeIf(label -> label.getValue().equals(found.get(label.getKey())));
        return YamlValue.of(labels);
    }
}
