package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.OperatorIdentity;
import dev.mure.trust.PeerIdentity;
import io.grpc.Context;
import io.grpc.Metadata;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The authenticated identity behind a call. Handlers get it from {@link #current}.
 *
 * @param nodeId the id of a worker or manager; empty for other callers
 * @param operator the name in an operator's certificate; empty for other callers, and for local operators on a
 *     manager's host
 * @param keyDigest SHA-256 of an operator's public key, which identifies the record of its certificate; empty for other
 *     callers. A forwarded call has it only for a deployer
 */
public record Caller(Kind kind, String nodeId, String operator, ByteString keyDigest) {

    /**
     * The header that identifies the original caller of a forwarded request, in the format of {@link #headerValue}.
     * Trusted only from managers.
     */
    public static final Metadata.Key<String> HEADER = Metadata.Key.of("mure-caller", Metadata.ASCII_STRING_MARSHALLER);

    /** Separate from {@link #HEADER}, whose format the previous release must understand. */
    private static final Metadata.Key<byte[]> KEY_HEADER =
            Metadata.Key.of("mure-caller-key-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** The kind of a caller, which determines the calls that it may make. */
    public enum Kind {
        /** An anonymous caller, which presented no certificate. */
        NOBODY,
        /** A node with a worker's certificate. */
        WORKER,
        /** A node with a manager's certificate. */
        MANAGER,
        /** An operator with full access: either with an admin certificate, or local to a manager's host. */
        OPERATOR,
        /** An operator with a read-only certificate. */
        READER,
        /** The holder of a deploy certificate, who is confined to one stack. */
        DEPLOYER
    }

    public static final Caller NOBODY = new Caller(Kind.NOBODY, "");

    /** A caller on a socket that only the operators of a manager's host can reach. */
    public static final Caller LOCAL_OPERATOR = new Caller(Kind.OPERATOR, "");

    public static final Context.Key<Caller> CONTEXT_KEY = Context.keyWithDefault("mure-caller", NOBODY);

    /** True in a call that an authenticated manager has forwarded. */
    public static final Context.Key<Boolean> FORWARDED_KEY = Context.keyWithDefault("mure-forwarded", false);

    /** Creates a caller without an operator name. */
    public Caller(Kind kind, String nodeId) {
        this(kind, nodeId, "");
    }

    /** Creates a caller without a key digest. */
    public Caller(Kind kind, String nodeId, String operator) {
        this(kind, nodeId, operator, ByteString.EMPTY);
    }

    /** Returns the caller for the identity and the public key's digest of a verified certificate. */
    public static Caller of(PeerIdentity identity, ByteString keyDigest) {
        return switch (identity) {
            case NodeIdentity node -> new Caller(switch (node.role()) {
                case WORKER -> Kind.WORKER;
                case MANAGER -> Kind.MANAGER;
            }, node.nodeId());
            case OperatorIdentity operator -> switch (operator.role()) {
                case ADMIN -> new Caller(Kind.OPERATOR, "", operator.name(), keyDigest);
                case READ_ONLY -> new Caller(Kind.READER, "", operator.name(), keyDigest);
                case DEPLOY -> new Caller(Kind.DEPLOYER, "", operator.name(), keyDigest);
            };
        };
    }

    /** Returns a description for error messages and logs. */
    public String describe() {
        return switch (kind) {
            case NOBODY -> "nobody";
            case WORKER -> "worker " + nodeId;
            case MANAGER -> "manager " + nodeId;
            case OPERATOR -> operator.isEmpty() ? "an operator on a manager's machine" : "admin " + operator;
            case READER -> "read-only operator " + operator;
            case DEPLOYER -> "deployer " + operator;
        };
    }

    /** Returns the caller of the call that the current thread is serving; {@link #NOBODY} outside a call. */
    public static Caller current() {
        return CONTEXT_KEY.get();
    }

    public boolean isDeployer() {
        return kind == Kind.DEPLOYER;
    }

    /**
     * Returns the part of the state that the caller may read.
     *
     * @throws RejectedException if the caller is a deployer whose certificate is not valid in this state
     */
    public ClusterState visiblePart(ClusterState state) throws RejectedException {
        return isDeployer() ? StackIsolation.of(state, deployPolicy(state).scope().getStack()) : state;
    }

    /** Returns the policy of a deployer in this state. */
    public DeployPolicy deployPolicy(ClusterState state) throws RejectedException {
        return DeployPolicy.ofCertificate(state, keyDigest);
    }

    /** True if the caller is authenticated as this node. */
    public boolean isNode(String id) {
        return (kind == Kind.WORKER || kind == Kind.MANAGER) && nodeId.equals(id);
    }

    /** Returns the same node with only a worker's permissions. */
    public Caller asWorker() {
        return new Caller(Kind.WORKER, nodeId);
    }

    /** Returns the role that the node's certificate grants. */
    public NodeRole role() {
        return kind == Kind.MANAGER ? NodeRole.MANAGER : NodeRole.WORKER;
    }

    /** Returns the value of {@link #HEADER} with which one server identifies the caller to another. */
    public String headerValue() {
        if (isDeployer()) {
            return kind + " " + operator + " " + HexFormat.of().formatHex(keyDigest.toByteArray());
        }
        return kind + " " + (isOperator() ? operator : nodeId);
    }

    /** Returns metadata that identifies the caller to a server that trusts the header. */
    public Metadata headers() {
        Metadata headers = new Metadata();
        headers.put(HEADER, headerValue());
        headers.put(KEY_HEADER, keyDigest.toByteArray());
        return headers;
    }

    /** Returns this caller with the key digest that {@link #headers} has sent. */
    public Caller withKeyFrom(Metadata headers) {
        byte[] digest = headers.get(KEY_HEADER);
        return digest == null ? this : new Caller(kind, nodeId, operator, ByteString.copyFrom(digest));
    }

    /** Parses the output of {@link #headerValue}; returns empty if it is malformed. */
    public static Optional<Caller> parseHeader(String value) {
        int space = value.indexOf(' ');
        try {
            return space < 0
                    ? Optional.empty()
                    : Optional.of(fromKindAndName(Kind.valueOf(value.substring(0, space)), value.substring(space + 1)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Caller fromKindAndName(Kind kind, String name) {
        if (kind == Kind.DEPLOYER) {
            int space = name.indexOf(' ');
            return new Caller(kind, "", name.substring(0, Math.max(0, space)),
                    ByteString.copyFrom(HexFormat.of().parseHex(name.substring(space + 1))));
        }
        Caller node = new Caller(kind, name);
        return node.isOperator() ? new Caller(kind, "", name) : node;
    }

    private boolean isOperator() {
        return kind == Kind.OPERATOR || kind == Kind.READER;
    }
}
