package dev.mure.manager.lifecycle.start;

/** The command line can't be followed. The message is one line: what, where, what to do. */
public final class UsageException extends Exception {

    private static final long serialVersionUID = 1L;

    public UsageException(String message) {
        super(message);
    }
}
