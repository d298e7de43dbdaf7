package dev.mure.agent.traffic.http;

import java.time.Duration;

/** The limits of the ports that face the internet. docs/reference/details/domain-details.md states them. */
final class HttpLimits {
    static final int CONNECTIONS = 20_000;
    static final int HANDSHAKES = 1_000;
    static final int STREAMS_PER_CONNECTION = 100;
    static final int PIPELINED_REQUESTS = 32;
    static final int REQUEST_LINE_BYTES = 16 << 10;
    static final int HEADER_BYTES = 32 << 10;
    static final int HEADER_FIELDS = 200;
    static final int RESPONSE_HEADER_BYTES = 64 << 10;
    /** The largest body that is sent again if an HTTP/2 task has not processed its request. */
    static final int RETRIED_BODY_BYTES = 64 << 10;
    /** Streams that each side of a client's connection may reset within {@link #RESET_WINDOW}. */
    static final int RESETS = 1_000;
    static final Duration RESET_WINDOW = Duration.ofSeconds(10);
    /** Consecutive HTTP/2 DATA frames without content. Some programs send one for each flush. */
    static final int EMPTY_FRAMES = 1_000;
    /** Unread data per HTTP/2 stream. Netty's default of 64 KiB makes uploads over long distances crawl. */
    static final int WINDOW_BYTES = 1 << 20;
    /** For the TLS handshake, and again for a request's head from its first byte. */
    static final Duration HEAD_TIMEOUT = Duration.ofSeconds(10);
    /** Longer than the 60 s of common load balancers, so that they close an idle connection first. */
    static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);
    /** For a request that makes no progress, unless its domain sets another. */
    static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(60);
    /** While a response is late, its task's node is checked this often. */
    static final Duration NODE_CHECK_INTERVAL = Duration.ofSeconds(2);
    /** For the rest of a request that already has its response. Closing at once could destroy that. */
    static final Duration LINGER_TIMEOUT = Duration.ofSeconds(5);
    /** A client that finishes sending this soon after its request still waits for the response. Later, it has left. */
    static final Duration HALF_CLOSE_WINDOW = Duration.ofSeconds(1);
    /** For requests that are on their way when the agent stops. Shorter than the default of --keep-connections. */
    static final Duration DRAIN_GRACE = Duration.ofSeconds(2);

    private HttpLimits() {}
}
