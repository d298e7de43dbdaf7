package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.YamlValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** Writes the fields of a message as flag keys. */
record FlagKeyWriter(FlagKeys section) {
    /** Returns a mapping of the keys whose fields are set in a message. */
    YamlValue write(Message message) {
        YamlValue written = YamlValue.of(Map.of());
        for (FlagKeys.Key key : section.keys()) {
            written = written.withUnlessEmpty(key.name(), write(key, message));
        }
        return written;
    }

    private static YamlValue write(FlagKeys.Key key, Message message) {
        Object value = message;
        FieldDescriptor field = null;
        for (String name : key.field().split("\\.", -1)) {
            Message parent = (Message) value;
            field = parent.getDescriptorForType().findFieldByName(name);
            if (!field.isRepeated() && !parent.hasField(field)) {
                return YamlValue.NULL;
            }
            value = parent.getField(field);
        }
        Function<Object, String> formatter = key.formatter();
        if (formatter == null) {
            return FieldValues.write(value, Objects.requireNonNull(field));
        }
        List<?> elements = value instanceof List<?> list && key.kind() != FlagKeys.Kind.TEXT ? list : List.of(value);
        List<YamlValue> items = elements.stream().map(formatter).filter(text -> !text.isEmpty())
                .map(text -> text.matches("[1-9][0-9]*") ? YamlValue.NULL.withUnquoted(text) : YamlValue.of(text))
                .toList();
        return items.size() == 1 ? items.getFirst() : YamlValue.of(items);
    }
}
