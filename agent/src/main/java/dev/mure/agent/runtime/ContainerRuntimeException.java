package dev.mure.agent.runtime;

/** A runtime could not do what it was asked. */
public final class ContainerRuntimeException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Who is to blame, and with that, whether it is worth another try. */
    public enum Kind {
        /** The image does not exist, may not be read, or is broken. */
        IMAGE,
        /** The container was refused for what it asks: a missing command, an invalid option. */
        APPLICATION,
        /** Disk or engine could not do it. */
        INFRASTRUCTURE,
        /** The image's registry is busy or out of reach. Waiting helps; so may another node. */
        REGISTRY,
        /** The engine did not answer. What became of the request is unknown; it may be repeated. */
        UNREACHABLE,
        /** The container that is meant does not exist. */
        NO_SUCH_CONTAINER,
        /** A network that the container is to be in does not exist any more. It may be repeated when that is there again. */
        NO_SUCH_NETWORK
    }

    private final Kind kind;
    private final String reason;

    public ContainerRuntimeException(Kind kind, String reason) {
        super(reason);
        this.kind = kind;
        this.reason = reason;
    }

    public ContainerRuntimeException(Kind kind, String reason, Throwable cause) {
        super(reason, cause);
        this.kind = kind;
        this.reason = reason;
    }

    /** The message: one line for the user. */
    public String reason() {
        return reason;
    }

    public Kind kind() {
        return kind;
    }
}
