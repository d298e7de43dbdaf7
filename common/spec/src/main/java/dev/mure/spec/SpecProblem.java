package dev.mure.spec;

/**
 * An error or warning about one location in a spec.
 *
 * @param subject the location as the CLI names it, usually a flag; empty if the text names it
 * @param text the problem and its fix
 */
public record SpecProblem(Severity severity, Location location, String subject, String text) {

    /** An error causes the spec to be rejected; a warning does not. */
    public enum Severity {
        ERROR, WARNING
    }

    /** The kinds of objects that a stack consists of. */
    public enum Kind {
        STACK, SERVICE, NETWORK, SECRET, CONFIG
    }

    /** The notation in which messages refer to settings. */
    public enum Syntax {
        FLAGS, COMPOSE
    }

    /**
     * A location in a spec.
     *
     * @param name the name of the object
     * @param field the path of schema names within the object, such as {@code task.container.env}; empty for the whole
     *     object
     * @param entry identifies an element if the field is a list: its key, target, port number or whole value; otherwise
     *     empty
     */
    public record Location(Kind kind, String name, String field, String entry) {}

    public boolean isError() {
        return severity == Severity.ERROR;
    }

    /** Returns the one-line message for users of the CLI and the APIs. */
    public String message() {
        return subject.isEmpty() ? text : subject + ": " + text;
    }
}
