package dev.mure.cli.format;

import com.google.protobuf.Message;
import java.util.List;

/** Escapes the characters with which users' text could hide or forge lines on another user's terminal. */
public final class ControlCharacters {

    private ControlCharacters() {}

    /** Returns the message with all its strings escaped. */
    @SuppressWarnings("unchecked") // The builder builds a message of the same type.
    public static <M extends Message> M escape(M message) {
        Message.Builder escaped = message.toBuilder();
        message.getAllFields().forEach((field, value) -> escaped.setField(field, escapeValue(value)));
        return (M) escaped.build();
    }

    private static Object escapeValue(Object value) {
        return switch (value) {
            case String text -> escape(text);
            case Message part -> escape(part);
            case List<?> values -> values.stream().map(ControlCharacters::escapeValue).toList();
            default -> value;
        };
    }

    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            switch (character) {
                case '\n' -> escaped.append("\\n");
                case '\r' -> escaped.append("\\r");
                case '\t' -> escaped.append("\\t");
                default -> escaped
                        .append(Character.isISOControl(character) ? "\\x%02x".formatted((int) character) : character);
            }
        }
        return escaped.toString();
    }
}
