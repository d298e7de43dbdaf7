package dev.mure.cli.connect;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Docker's API at the socket of an engine. Paths have no version, so the engine speaks its newest and leaves no field out. */
public final class EngineClient {

    /** An engine gives its swarm 20 s for an answer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** What it said. */
    public record Answer(int status, String body) {}

    private EngineClient() {}

    /**
     * One exchange.
     *
     * @param json empty for none
     * @throws ConnectFailure when nobody is there
     */
    public static Answer ask(Endpoint.UnixSocket engine, String method, String path, String json) throws IOException {
        try (HttpConnection connection = HttpConnection.open(engine, TIMEOUT)) {
            int status = connection.send(method, path, "application/json", "Connection: close",
                    json.getBytes(StandardCharsets.UTF_8));
            return new Answer(status, new String(connection.readBody(), StandardCharsets.UTF_8));
        }
    }
}
