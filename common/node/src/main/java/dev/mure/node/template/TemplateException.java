package dev.mure.node.template;

/** Thrown when a template cannot be parsed. */
public final class TemplateException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final long line;

    TemplateException(String message, long line, Throwable cause) {
        super(message, cause);
        this.line = line;
    }

    /** Returns the 1-based line of the error. */
    public long line() {
        return line;
    }
}
