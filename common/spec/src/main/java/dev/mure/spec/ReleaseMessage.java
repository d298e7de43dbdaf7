package dev.mure.spec;

/** Validates the message that a user gives a revision. A valid message is safe to print on a terminal as it is. */
public final class ReleaseMessage {

    /** In Unicode code points. */
    public static final int MAX_LENGTH = 200;

    private ReleaseMessage() {}

    public static void check(String message) throws InvalidSpecException {
        int length = message.codePointCount(0, message.length());
        if (length > MAX_LENGTH) {
            throw new InvalidSpecException("message: has " + length + " characters, and the limit is " + MAX_LENGTH);
        }
        for (int character : message.codePoints().toArray()) {
            if (isControl(character)) {
                throw new InvalidSpecException(
                        "message: must be one line without control characters, but has U+%04X".formatted(character));
            }
        }
    }

    /** Includes the bidirectional embeddings, overrides and isolates, which would reorder the rest of the line. */
    private static boolean isControl(int character) {
        int type = Character.getType(character);
        return type == Character.CONTROL || type == Character.LINE_SEPARATOR || type == Character.PARAGRAPH_SEPARATOR
                || (character >= 0x202A && character <= 0x202E) || (character >= 0x2066 && character <= 0x2069);
    }
}
