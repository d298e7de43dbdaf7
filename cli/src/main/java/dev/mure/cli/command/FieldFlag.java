package dev.mure.cli.command;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A flag that sets one field of a message; one row in a table of flags.
 *
 * @param shortName such as {@code -w}; empty if there is none
 * @param label the placeholder for the value in help; empty if the flag takes no value
 * @param path the path of the field, for example {@code task.container.stop_signal}
 * @param parser parses the flag's value
 */
public record FieldFlag(String shortName, String name, String label, String description, String path,
        ValueParser parser) {

    /** Parses the value of a flag that is present. */
    @FunctionalInterface
    public interface ValueParser {
        Object parse(Flags flags, String name, FieldDescriptor field);
    }

    /** Creates a flag whose value is parsed according to the type of its field. */
    public static FieldFlag of(String shortName, String name, String label, String description, String path) {
        return new FieldFlag(shortName, name, label, description, path, FieldFlag::parseByType);
    }

    /** Creates such a flag without a short name. */
    public static FieldFlag of(String name, String label, String description, String path) {
        return of("", name, label, description, path);
    }

    /** Adds the flag to a command. */
    public void declare(FlagSpecs specs) {
        if (label.isEmpty()) {
            specs.flag(shortName, name, description);
        } else {
            specs.value(shortName, name, label, description);
        }
    }

    /** Sets the field if the flag is present. */
    public void apply(Flags flags, Message.Builder message) {
        if (flags.has(name)) {
            FieldPath field = FieldPath.of(path, message);
            field.set(message, parser.parse(flags, name, field.last()));
        }
    }

    private static Object parseByType(Flags flags, String name, FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case STRING -> String.valueOf(flags.value(name));
            case BOOLEAN -> flags.isSet(name);
            case INT -> flags.count(name, Integer.MAX_VALUE);
            case FLOAT -> flags.ratio(name);
            case ENUM -> parseEnum(flags, name, field.getEnumType().getValues());
            case MESSAGE -> field.getMessageType().equals(Share.getDescriptor())
                    ? flags.share(name)
                    : ProtoTime.toProto(flags.duration(name));
            case LONG, DOUBLE, BYTE_STRING ->
                    throw new IllegalArgumentException(
                            "field: " + field + " (expected: a field with its own parser)");
        };
    }

    /**
     * Parses an enum value from its lower-case, hyphenated name.
     *
     * @param values all values of the enum; the first stands for unset and is not accepted
     */
    public static EnumValueDescriptor parseEnum(Flags flags, String name, List<EnumValueDescriptor> values) {
        String input = String.valueOf(flags.value(name));
        List<String> choices = new ArrayList<>();
        for (EnumValueDescriptor value : values.subList(1, values.size())) {
            String choice = value.getName().toLowerCase(Locale.ROOT).replace('_', '-');
            if (choice.equals(input)) {
                return value;
            }
            choices.add(choice);
        }
        throw Flags.invalid(name, input,
                String.join(", ", choices.subList(0, choices.size() - 1)) + " or " + choices.getLast());
    }
}
