package dev.mure.manager.replication.encryption;

/** Thrown when the data keys are locked and no unlock key was provided. */
public final class LockedException extends Exception {

    private static final long serialVersionUID = 1L;

    LockedException(String message) {
        super(message);
    }
}
