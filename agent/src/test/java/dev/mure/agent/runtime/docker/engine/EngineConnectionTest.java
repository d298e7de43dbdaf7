package dev.mure.agent.runtime.docker.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests API version negotiation against a stub engine. */
@Timeout(60)
class EngineConnectionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final List<String> requestedPaths = new CopyOnWriteArrayList<>();
    private volatile String version = "";
    private HttpServer engine;
    private EngineConnection connection;

    @BeforeEach
    void start() throws Exception {
        engine = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        engine.createContext("/", exchange -> {
            requestedPaths.add(exchange.getRequestURI().getPath());
            if (!version.isEmpty()) {
                exchange.getResponseHeaders().add("Api-Version", version);
            }
            byte[] body = "{\"Version\":\"1\"}".getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        engine.start();
        connection = new EngineConnection("tcp://127.0.0.1:" + engine.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        connection.close();
        engine.stop(0);
    }

    @Test
    void callsAndStreamsUseTheNegotiatedVersion() throws Exception {
        version = "1.43";
        callAndStream();
        assertThat(requestedPaths).containsExactly("/_ping", "/v1.43/version", "/v1.43/events");
    }

    @Test
    void omitsTheVersionIfTheEngineReportsNone() throws Exception {
        callAndStream();
        assertThat(requestedPaths).containsExactly("/_ping", "/version", "/events");
    }

    private void callAndStream() throws Exception {
        var _ = connection.query(TIMEOUT).version();
        int _ = connection.stream("events", Method.GET, "/events", response -> response.getStatusCode());
    }
}
