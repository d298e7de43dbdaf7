package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.runtime.ContainerRuntimeException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** A manager also serves the Docker API but has no containers, so it must not be used as an engine. */
class NoEngineTest {

    @Test
    void rejectsAManagerAsAnEngine() throws Exception {
        HttpServer manager = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        manager.createContext("/", exchange -> {
            byte[] response = "{\"Platform\":{\"Name\":\"Mure\"},\"Version\":\"1\"}".getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
            exchange.close();
        });
        manager.start();
        try (DockerRuntime runtime = new DockerRuntime("tcp://127.0.0.1:" + manager.getAddress().getPort())) {
            assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(runtime::describe)
                    .withMessageContaining("is Mure itself, not a container engine");
        } finally {
            manager.stop(0);
        }
    }
}
