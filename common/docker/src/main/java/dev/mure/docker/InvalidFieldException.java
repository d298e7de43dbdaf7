package dev.mure.docker;

/** Thrown when a JSON field has an invalid value. The one-line message names the field and the expected value. */
public final class InvalidFieldException extends Exception {

    private static final long serialVersionUID = 1;

    public InvalidFieldException(String field, String expected) {
        super(field + ": expected " + expected);
    }
}
