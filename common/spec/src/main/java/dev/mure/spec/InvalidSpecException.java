package dev.mure.spec;

/** A spec, or a part of one, asks for what there can't be. The message is one line for a person: what, where, what to do. */
public final class InvalidSpecException extends Exception {

    private static final long serialVersionUID = 1L;

    InvalidSpecException(String message) {
        super(message);
    }
}
