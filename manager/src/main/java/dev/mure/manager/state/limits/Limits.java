package dev.mure.manager.state.limits;

import dev.mure.spec.SpecLimits;
import java.time.Duration;

/**
 * The limits that a manager enforces on its callers. Each is far above what normal use needs, and is documented in
 * docs/developers/limits.md.
 */
public final class Limits {

    /** Maximum size of a gRPC message, in either direction. */
    public static final int MESSAGE_BYTES = 16 << 20;
    /**
     * Maximum size of an HTTP request body. Above {@link SpecLimits#REQUEST_BYTES}, because JSON is larger than the
     * message that it encodes.
     */
    public static final int BODY_BYTES = 2 << 20;
    /** Maximum total size of the headers of a gRPC call. */
    public static final int HEADER_BYTES = 16 << 10;
    /**
     * Maximum size of an HTTP request's line and headers. As large as Docker's limit, because dockerode repeats the
     * body in the query.
     */
    public static final int HTTP_HEADER_BYTES = 1 << 20;
    /** Maximum nesting depth of messages; protobuf's own limit in both codecs. */
    public static final int DEPTH = 100;

    /** Burst of calls that one address may make without a certificate, or to request one. */
    public static final int ANONYMOUS_CALL_BURST = 100;
    /** Sustained rate of anonymous calls from one address. */
    public static final int ANONYMOUS_CALLS_PER_SECOND = 20;
    /** Burst of anonymous calls from all addresses together. */
    public static final int TOTAL_ANONYMOUS_CALL_BURST = 1_000;
    /** Sustained rate of anonymous calls from all addresses together. */
    public static final int TOTAL_ANONYMOUS_CALLS_PER_SECOND = 200;
    /** Maximum number of addresses whose rates are tracked; the least recently seen is evicted. */
    public static final int TRACKED_ADDRESSES = 10_000;

    /**
     * Maximum number of connections to the gRPC port per node or operator certificate or, without a certificate, per
     * address.
     */
    public static final int CONNECTIONS_PER_PEER = 64;
    /** Maximum number of connections to the gRPC port of all operators together. */
    public static final int OPERATOR_CONNECTIONS = 2_000;
    /** Maximum unread bytes per call on the gRPC port; every client that follows a log has one call per task. */
    public static final int FLOW_CONTROL_WINDOW_BYTES = 64 << 10;
    /** Maximum number of calls per manager that get a large window for an image, a command or a forwarded port. */
    public static final int BULK_WINDOWS = 16;
    /** Maximum number of concurrent calls on one gRPC connection. */
    public static final int CALLS_PER_CONNECTION = 1_000;
    /**
     * Maximum number of streams that a client may reset within {@link #RESET_WINDOW} before its connection is closed.
     */
    public static final int RESETS = 1_000;
    /** See {@link #RESETS}. */
    public static final Duration RESET_WINDOW = Duration.ofSeconds(10);
    /** Maximum number of streams per agent node, including those whose session is not established yet. */
    public static final int STREAMS_PER_NODE = 4;
    /** Maximum number of agent sessions per manager. */
    public static final int SESSIONS = 10_000;
    /** Maximum number of watches per manager. */
    public static final int WATCHES = 1_000;
    /** Maximum number of clients that read logs, per manager. */
    public static final int LOG_READERS = 500;
    /** Maximum number of tasks whose logs one client reads concurrently. */
    public static final int LOG_TASKS = 1_000;
    /** Maximum number of concurrent image uploads through one manager. */
    public static final int IMAGE_UPLOADS = 16;
    /** Maximum number of concurrent image transfers between nodes through one manager. */
    public static final int IMAGE_TRANSFERS = 32;
    /** Maximum number of versions of all pushed images. The copies of three nodes must fit into one log entry. */
    public static final int IMAGE_VERSIONS = 2_000;
    /** Maximum number of HTTP connections per manager. */
    public static final int HTTP_CONNECTIONS = 2_000;

    /** Maximum number of open reads of the Control API on the gRPC port, watches included. */
    public static final int READS = 4_000;
    /** Number of reads that each connection may have open even beyond {@link #READS}. */
    public static final int GUARANTEED_READS = 4;
    /** A response of at most this size does not count against the budget for responses. */
    public static final int SMALL_RESPONSE_BYTES = 16 << 10;
    /** A response of at most this size does not wait behind larger ones. */
    public static final int MEDIUM_RESPONSE_BYTES = 256 << 10;
    /** Neither does a response of at most this size, such as the metrics, while seven eighths of the budget suffice. */
    public static final int MODERATE_RESPONSE_BYTES = 2 << 20;
    /** Maximum time that a response waits for its share of the budget. */
    public static final Duration RESPONSE_WAIT = Duration.ofSeconds(60);
    /** A client that reads nothing for this long is disconnected if responses are waiting for the budget. */
    public static final Duration RESPONSE_STALL = Duration.ofSeconds(10);

    /** Timeout for a TLS handshake on the gRPC port. */
    public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
    /** A gRPC connection is closed after this long without a call. */
    public static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);
    /** A peer on the gRPC port is pinged after this long without traffic. */
    public static final Duration KEEPALIVE_TIME = Duration.ofSeconds(10);
    /** Timeout for the response to a keep-alive ping. */
    public static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(5);

    private Limits() {}
}
