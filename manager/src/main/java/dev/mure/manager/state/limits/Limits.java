package dev.mure.manager.state.limits;

import dev.mure.spec.SpecLimits;
import java.time.Duration;

/** The limits that callers of a manager run into. Each is far above what normal use needs, and each is in docs/developers/limits.md. */
public final class Limits {

    /** Bytes of a gRPC message, either way. */
    public static final int MESSAGE_BYTES = 16 << 20;
    /** Bytes of the body of an HTTP request: above {@link SpecLimits#REQUEST_BYTES}, since JSON is longer than what it says. */
    public static final int BODY_BYTES = 2 << 20;
    /** Bytes of all headers of a gRPC call. */
    public static final int HEADER_BYTES = 16 << 10;
    /** Bytes of an HTTP request's line and headers. As large as Docker's limit, since dockerode repeats the body in the query. */
    public static final int HTTP_HEADER_BYTES = 1 << 20;
    /** Levels of messages in messages; protobuf's own limit in both codecs. */
    public static final int DEPTH = 100;

    /** Calls that an address may make at once without a certificate, or for one. */
    public static final int UNKNOWN_CALLS_AT_ONCE = 100;
    /** Such calls per second of an address for longer. */
    public static final int UNKNOWN_CALLS_PER_SECOND = 20;
    /** The same for all addresses together. */
    public static final int ALL_UNKNOWN_CALLS_AT_ONCE = 1_000;
    /** Such calls per second of all addresses together. */
    public static final int ALL_UNKNOWN_CALLS_PER_SECOND = 200;
    /** Addresses whose rates are remembered; that which was not heard for the longest time is forgotten. */
    public static final int ADDRESSES = 10_000;

    /** Connections to the gRPC port with the certificate of one node or operator, or without one from one address. */
    public static final int CONNECTIONS_OF_ONE = 64;
    /** Bytes of one call that may wait on the gRPC port until they are read; each follower of a log has a call for each task. */
    public static final int UNREAD_BYTES = 64 << 10;
    /** Calls at a time on one gRPC connection. */
    public static final int CALLS_OF_A_CONNECTION = 1_000;
    /** Streams that a client may break off within {@link #RESETS_WITHIN} before its connection is ended. */
    public static final int RESETS = 1_000;
    /** See {@link #RESETS}. */
    public static final Duration RESETS_WITHIN = Duration.ofSeconds(10);
    /** Streams of one agent's node, with a session or on the way to one. */
    public static final int STREAMS_OF_A_NODE = 4;
    /** Sessions of a manager. */
    public static final int SESSIONS = 10_000;
    /** Watches of a manager. */
    public static final int WATCHES = 1_000;
    /** Clients of a manager that read logs. */
    public static final int LOG_READERS = 500;
    /** Tasks whose lines one of them reads at a time. */
    public static final int LOG_TASKS = 1_000;
    /** HTTP connections of a manager. */
    public static final int HTTP_CONNECTIONS = 2_000;

    /** For a TLS handshake on the gRPC port. */
    public static final Duration HANDSHAKE = Duration.ofSeconds(5);
    /** After so long without a call a gRPC connection is ended. */
    public static final Duration UNUSED = Duration.ofMinutes(5);
    /** A peer on the gRPC port that is silent for so long is asked whether it is there… */
    public static final Duration KEEPALIVE = Duration.ofSeconds(10);
    /** …and has so long to answer. */
    public static final Duration KEEPALIVE_ANSWER = Duration.ofSeconds(5);

    private Limits() {}
}
