package dev.mure.cli.connect;

import dev.mure.client.transport.HttpConnection;
import java.io.IOException;
import java.time.Duration;

/** Calls Docker's API at an engine's socket. Paths are unversioned, so it uses its newest API with all fields. */
public final class EngineClient {

    /** An engine waits up to 20 s for its swarm. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private EngineClient() {}

    /** @param json the request body; empty for none */
    public static HttpConnection.Response send(Endpoint.UnixSocket engine, String method, String path, String json)
            throws IOException {
        return HttpConnection.exchange(engine, HttpConnection.Request.of(method, path).withJson(json), TIMEOUT);
    }
}
