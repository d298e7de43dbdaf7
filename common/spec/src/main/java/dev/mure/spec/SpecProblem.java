package dev.mure.spec;

/**
 * An error or a warning about one place of a spec.
 *
 * @param subject the place as the command line names it, usually a flag; empty if the text names it
 * @param text the fault and its fix
 */
public record SpecProblem(Severity severity, Location location, String subject, String text) {

    /** Errors refuse the spec; warnings do not. */
    public enum Severity {
        ERROR, WARNING
    }

    /** The kinds of objects that a stack consists of. */
    public enum Kind {
        STACK, SERVICE, NETWORK, SECRET, CONFIG
    }

    /** The notation in which advice names settings. */
    public enum Syntax {
        FLAGS, COMPOSE
    }

    /**
     * A place in a spec.
     *
     * @param name of the object
     * @param field path of schema names within the object, such as {@code task.container.env}; empty for the whole object
     * @param entry identifies an element if the field is a list: its key, target, port number or whole text; else empty
     */
    public record Location(Kind kind, String name, String field, String entry) {}

    public boolean isError() {
        return severity == Severity.ERROR;
    }

    /** Returns the line for users of the command line and the APIs. */
    public String message() {
        return subject.isEmpty() ? text : subject + ": " + text;
    }
}
