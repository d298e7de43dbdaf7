package dev.mure.agent.files;

/** Thrown if a secret or config that a service references cannot be provided to a task. */
public final class UnusableFileException extends Exception {

    private static final long serialVersionUID = 1L;

    UnusableFileException(String message) {
        super(message);
    }
}
