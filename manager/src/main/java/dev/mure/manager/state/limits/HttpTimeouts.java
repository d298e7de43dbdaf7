package dev.mure.manager.state.limits;

import java.time.Duration;

/**
 * How long an HTTP client may take, so that slow and abandoned ones are cut. A stream is different: it may be silent, but who reads
 * nothing of it is cut too.
 *
 * @param head until the head of a request is there, TLS included
 * @param body until its body is there
 * @param answer until the answer has gone out
 * @param message until a message of a stream has gone out
 * @param idle between two requests
 */
public record HttpTimeouts(Duration head, Duration body, Duration answer, Duration message, Duration idle) {

    /** What docs/developers/limits.md says. */
    public static final HttpTimeouts USUAL = new HttpTimeouts(Duration.ofSeconds(10), Duration.ofSeconds(30),
            Duration.ofSeconds(120), Duration.ofSeconds(30), Duration.ofSeconds(60));
}
