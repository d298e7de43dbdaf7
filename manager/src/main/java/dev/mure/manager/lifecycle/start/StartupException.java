package dev.mure.manager.lifecycle.start;

/** A manager that can't start. The message is one line: what, where, what to do. */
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
