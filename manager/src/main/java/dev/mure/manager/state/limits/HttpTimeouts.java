package dev.mure.manager.state.limits;

import java.time.Duration;

/**
 * Timeouts that disconnect slow and abandoned HTTP clients. A stream may be idle indefinitely, but a client that stops
 * reading it is disconnected too.
 *
 * @param head for receiving the request line and headers, including the TLS handshake
 * @param body for receiving the request body
 * @param response for sending the response
 * @param message for sending one message of a stream
 * @param idle between two requests
 */
public record HttpTimeouts(Duration head, Duration body, Duration response, Duration message, Duration idle) {

    /** The values documented in docs/developers/limits.md. */
    public static final HttpTimeouts DEFAULT = new HttpTimeouts(Duration.ofSeconds(10), Duration.ofSeconds(30),
            Duration.ofSeconds(120), Duration.ofSeconds(30), Duration.ofSeconds(60));
}
