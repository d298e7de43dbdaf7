package dev.mure.node.template;

/** A template that can't be read. */
public final class TemplateException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final long line;

    TemplateException(String message, long line, Throwable cause) {
        super(message, cause);
        this.line = line;
    }

    /** Where it is, from 1 on. */
    public long line() {
        return line;
    }
}
