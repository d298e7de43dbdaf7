package dev.mure.spec;

/**
 * Thrown when a spec, or a part of one, is invalid. The human-readable one-line message states the problem, its
 * location and the fix.
 */
public final class InvalidSpecException extends Exception {

    private static final long serialVersionUID = 1L;

    private final String text;

    public InvalidSpecException(String message) {
        this("", message);
    }

    /** @param subject the setting, with which the message begins; empty if the text names it */
    public InvalidSpecException(String subject, String text) {
        super(subject.isEmpty() ? text : subject + ": " + text);
        this.text = text;
    }

    /** Returns the message without its subject. */
    public String text() {
        return text;
    }
}
