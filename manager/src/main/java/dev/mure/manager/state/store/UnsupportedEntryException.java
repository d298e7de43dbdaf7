package dev.mure.manager.state.store;

/**
 * Thrown for a log entry or snapshot that this version does not support. Skipping it would make this member diverge
 * from the others, so the handler must report the error and stop the process.
 */
public final class UnsupportedEntryException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public UnsupportedEntryException(String message) {
        super(message);
    }
}
