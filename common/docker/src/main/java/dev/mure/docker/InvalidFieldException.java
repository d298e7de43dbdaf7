package dev.mure.docker;

/** A field of JSON that can't be read. The message is one line that says which, and what belongs there. */
public final class InvalidFieldException extends Exception {

    private static final long serialVersionUID = 1;

    public InvalidFieldException(String field, String wanted) {
        super(field + ": expected " + wanted);
    }
}
