package dev.mure.manager.replication.encryption;

/** The data keys are locked, and no key was given to unlock them. */
public final class LockedException extends Exception {

    private static final long serialVersionUID = 1L;

    LockedException(String message) {
        super(message);
    }
}
