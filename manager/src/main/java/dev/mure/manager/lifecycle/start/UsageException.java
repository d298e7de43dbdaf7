package dev.mure.manager.lifecycle.start;

/** Thrown when the command line is invalid. The message is one line with the problem, its location and the fix. */
public final class UsageException extends Exception {

    private static final long serialVersionUID = 1L;

    public UsageException(String message) {
        super(message);
    }
}
