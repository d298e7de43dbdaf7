package dev.mure.docker;

/** A text that is not of the form asked for. The message says what is expected; who catches it knows where the text stood. */
public final class InvalidTextException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    InvalidTextException(String expected) {
        super(expected);
    }

    /** Goes on after the word "expected". */
    public String expected() {
        return String.valueOf(getMessage());
    }
}
