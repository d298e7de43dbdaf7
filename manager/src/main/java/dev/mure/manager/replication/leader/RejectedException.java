package dev.mure.manager.replication.leader;

import dev.mure.v1.Denial;
import java.util.Optional;

/** Thrown when a request cannot be granted and the caller has to correct it. Nothing has changed. */
public final class RejectedException extends Exception {

    private static final long serialVersionUID = 1L;

    /** The cause of a rejection, which determines the remedy. */
    public enum Kind {
        /** The request is invalid regardless of the state. */
        INVALID,
        /** The request refers to an object that does not exist. */
        NOT_FOUND,
        /** The name is already in use. */
        ALREADY_EXISTS,
        /** The request is valid, but not in the current state. */
        FAILED_PRECONDITION,
        /** The state that the request was based on has changed; the caller must read it again. */
        CONFLICT,
        /** The caller's role does not permit the request. */
        DENIED,
        /** The request may have been applied before, but too long ago to determine. */
        OUTCOME_UNKNOWN,
        /** The request cannot be evaluated because of a bug in Mure. */
        INTERNAL
    }

    private final Kind kind;
    private final transient Optional<Denial> denial;

    /**
     * Creates a rejection.
     *
     * @param message one human-readable line: the problem, its location and the remedy
     */
    public RejectedException(Kind kind, String message) {
        super(message);
        this.kind = kind;
        this.denial = Optional.empty();
    }

    /** Creates the rejection of fields that the caller's role may not set. */
    public RejectedException(Denial denial) {
        super(denial.getSubject() + String.join(", ", denial.getFieldsList()) + denial.getReason());
        this.kind = Kind.DENIED;
        this.denial = Optional.of(denial);
    }

    public Optional<Denial> denial() {
        return denial;
    }

    /** Returns this rejection with its message prefixed by the affected part of a multi-part request. */
    public RejectedException withPrefix(String part) {
        return denial.map(
                parts -> new RejectedException(parts.toBuilder().setSubject(part + ": " + parts.getSubject()).build()))
                .orElseGet(() -> new RejectedException(kind, part + ": " + getMessage()));
    }

    /** True if the rejection is a verdict on the request, rather than a failure to reach one. */
    public boolean isFinal() {
        return kind != Kind.OUTCOME_UNKNOWN && kind != Kind.INTERNAL && kind != Kind.DENIED;
    }

    public Kind kind() {
        return kind;
    }
}
