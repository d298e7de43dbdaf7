package dev.mure.spec;

import java.util.Optional;

/** Validates the message that a user gives a revision. A valid message is safe to print on a terminal as it is. */
public final class ReleaseMessage {

    /** In Unicode code points. */
    public static final int MAX_LENGTH = 200;

    private ReleaseMessage() {}

    /** Returns the reason why a message is invalid, in one line; empty if it is valid. */
    public static Optional<String> findProblem(String message) {
        int length = message.codePointCount(0, message.length());
        if (length > MAX_LENGTH) {
            return Optional.of("message: has " + length + " characters, and the limit is " + MAX_LENGTH);
        }
        for (int character : message.codePoints().toArray()) {
            if (isControl(character)) {
                return Optional.of(
                        "message: must be one line without control characters, but has U+%04X".formatted(character));
            }
        }
        return Optional.empty();
    }

    /** Includes the bidirectional embeddings, overrides and isolates, which would reorder the rest of the line. */
    private static boolean isControl(int character) {
        int type = Character.getType(character);
        return type == Character.CONTROL || type == Character.LINE_SEPARATOR || type == Character.PARAGRAPH_SEPARATOR
                || (character >= 0x202A && character <= 0x202E) || (character >= 0x2066 && character <= 0x2069);
    }
}
