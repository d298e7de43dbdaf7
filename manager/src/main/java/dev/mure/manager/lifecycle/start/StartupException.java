package dev.mure.manager.lifecycle.start;

/** Thrown when a manager cannot start. The message is one line with the problem, its location and the fix. */
public final class StartupException extends Exception {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    public StartupException(String message) {
        this(message, 1);
    }

    public StartupException(String message, int exitCode) {
        super(message);
        this.exitCode = exitCode;
    }

    public int exitCode() {
        return exitCode;
    }
}
