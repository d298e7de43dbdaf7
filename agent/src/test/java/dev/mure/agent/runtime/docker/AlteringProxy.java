package dev.mure.agent.runtime.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

/** Forwards requests to an engine, and changes its descriptions of objects. */
final class AlteringProxy implements AutoCloseable {

    private static final Pattern DESCRIPTION = Pattern.compile(".*/json|/version|/info|/networks|/volumes.*");

    /** Changes the response to a request in place, and returns its status. */
    interface Alteration {
        int apply(String path, JsonElement response);
    }

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final EngineConnection engine;
    private volatile Alteration alteration = (_, _) -> 200;

    AlteringProxy(String engineAddress) throws IOException {
        engine = new EngineConnection(engineAddress);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            try (exchange) {
                forward(exchange);
            } catch (ContainerRuntimeException | InterruptedException e) {
                throw new IOException(e);
            }
        });
        server.start();
    }

    String address() {
        return "tcp://127.0.0.1:" + server.getAddress().getPort();
    }

    void alter(Alteration next) {
        alteration = next;
    }

    private void forward(HttpExchange exchange) throws IOException, ContainerRuntimeException, InterruptedException {
        String path = exchange.getRequestURI().getPath();
        String target = exchange.getRequestURI().toString();
        byte[] body = exchange.getRequestBody().readAllBytes();
        EngineConnection.Reader<Boolean> relay = response -> {
            if (DESCRIPTION.matcher(path).matches() && exchange.getRequestMethod().equals("GET")) {
                JsonElement json = JsonParser.parseString(new String(response.getBody().readAllBytes(), UTF_8));
                respond(exchange, alteration.apply(path, json), json.toString());
            } else if (response.getStatusCode() == 204) {
                exchange.sendResponseHeaders(204, -1);
            } else {
                respond(exchange, response.getStatusCode(), new String(response.getBody().readAllBytes(), UTF_8));
            }
            return true;
        };
        try {
            boolean _ = body.length == 0
                    ? engine.stream(path, Method.valueOf(exchange.getRequestMethod()), target, relay)
                    : engine.upload(path, target, Map.of("Content-Type", "application/json"),
                            new ByteArrayInputStream(body), relay);
        } catch (EngineConnection.EngineApiException e) {
            respond(exchange, e.status(), e.reason());
        }
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(body.getBytes(UTF_8));
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        engine.close();
    }
}
