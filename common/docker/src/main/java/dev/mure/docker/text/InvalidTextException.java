package dev.mure.docker.text;

/**
 * Thrown when a string does not have the required format. The message describes the expected format; the caller adds
 * where the string came from.
 */
public final class InvalidTextException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public InvalidTextException(String expected) {
        super(expected);
    }

    /** Returns the expected format, phrased to follow the word "expected". */
    public String expected() {
        return String.valueOf(getMessage());
    }
}
