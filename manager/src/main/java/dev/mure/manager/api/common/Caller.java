package dev.mure.manager.api.common;

import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.OperatorIdentity;
import dev.mure.trust.PeerIdentity;
import io.grpc.Context;
import io.grpc.Metadata;
import java.util.Optional;

/**
 * Who makes a call. Handlers find it with {@link #current}.
 *
 * @param nodeId of a worker or manager; empty for the others
 * @param operator name in an operator's certificate; empty for the others, and for operators on a manager's machine
 */
public record Caller(Kind kind, String nodeId, String operator) {

    /** Header of a passed-on request: who made it, in the words of {@link Caller#header}. Believed only of managers. */
    public static final Metadata.Key<String> HEADER = Metadata.Key.of("mure-caller", Metadata.ASCII_STRING_MARSHALLER);

    /** What a caller is, and so which calls it may make. */
    public enum Kind {
        /** Showed no certificate. */
        NOBODY,
        /** A node with a worker's certificate. */
        WORKER,
        /** A node with a manager's certificate. */
        MANAGER,
        /** An operator who may do everything: with a certificate that says so, or on a manager's machine. */
        OPERATOR,
        /** An operator with a certificate for looking only. */
        READER
    }

    public static final Caller NOBODY = new Caller(Kind.NOBODY, "");

    /** Came through a door that only the operators of a manager's machine reach. */
    public static final Caller ON_THIS_MACHINE = new Caller(Kind.OPERATOR, "");

    public static final Context.Key<Caller> KEY = Context.keyWithDefault("mure-caller", NOBODY);

    /** One without an operator's certificate. */
    public Caller(Kind kind, String nodeId) {
        this(kind, nodeId, "");
    }

    /** Whom an accepted certificate names. */
    public static Caller of(PeerIdentity identity) {
        return switch (identity) {
            case NodeIdentity node -> new Caller(switch (node.role()) {
                case WORKER -> Kind.WORKER;
                case MANAGER -> Kind.MANAGER;
            }, node.nodeId());
            case OperatorIdentity operator -> new Caller(switch (operator.role()) {
                case ADMIN -> Kind.OPERATOR;
                case READ_ONLY -> Kind.READER;
            }, "", operator.name());
        };
    }

    /** For refusals and logs. */
    public String words() {
        return switch (kind) {
            case NOBODY -> "nobody";
            case WORKER -> "worker " + nodeId;
            case MANAGER -> "manager " + nodeId;
            case OPERATOR -> operator.isEmpty() ? "an operator on a manager's machine" : "admin " + operator;
            case READER -> "read-only operator " + operator;
        };
    }

    /** Who makes the call that the current thread serves; nobody if it serves none. */
    public static Caller current() {
        return KEY.get();
    }

    /** Whether it is that node, as its certificate says. */
    public boolean isNode(String id) {
        return (kind == Kind.WORKER || kind == Kind.MANAGER) && nodeId.equals(id);
    }

    /** The same node with a worker's rights. */
    public Caller asWorker() {
        return new Caller(Kind.WORKER, nodeId);
    }

    /** What the certificate lets a node be. */
    public NodeRole role() {
        return kind == Kind.MANAGER ? NodeRole.MANAGER : NodeRole.WORKER;
    }

    /** As one door names the caller to another. */
    public String header() {
        return kind + " " + (isOperator() ? operator : nodeId);
    }

    /** The headers that name it to a door that believes them. */
    public Metadata headers() {
        Metadata headers = new Metadata();
        headers.put(HEADER, header());
        return headers;
    }

    /** Reads {@link #header}. */
    public static Optional<Caller> ofHeader(String text) {
        int space = text.indexOf(' ');
        try {
            return space < 0
                    ? Optional.empty()
                    : Optional.of(named(Kind.valueOf(text.substring(0, space)), text.substring(space + 1)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Caller named(Kind kind, String name) {
        Caller node = new Caller(kind, name);
        return node.isOperator() ? new Caller(kind, "", name) : node;
    }

    private boolean isOperator() {
        return kind == Kind.OPERATOR || kind == Kind.READER;
    }
}
