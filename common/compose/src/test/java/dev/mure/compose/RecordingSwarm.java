package dev.mure.compose;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.SpecReader;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A stub of the parts of Docker's API that {@code docker stack deploy} needs. Records the services that it receives,
 * and reports every object that they reference as existing.
 */
final class RecordingSwarm implements AutoCloseable {
    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    private final List<String> services = new CopyOnWriteArrayList<>();

    RecordingSwarm() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                byte[] response = responseFor(exchange).getBytes(StandardCharsets.UTF_8);
                exchange.getResponseHeaders().add("Api-Version", "1.47");
                exchange.getResponseHeaders().add("Connection", "close");
                exchange.sendResponseHeaders(200, response.length == 0 ? -1 : response.length);
                exchange.getResponseBody().write(response);
            }
        });
        server.start();
    }

    String address() {
        return "tcp://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Returns the recorded services, parsed as a manager would parse them. */
    StackSpec received() throws InvalidFieldException {
        StackSpec.Builder stack = StackSpec.newBuilder();
        for (String json : services) {
            String complete = json.replace("{\"TargetPort\"", "{\"Protocol\":\"tcp\",\"TargetPort\"");
            stack.addServicesBuilder()
                    .setSpec(SpecReader.readService(JsonParser.parseString(complete).getAsJsonObject()).spec());
        }
        return stack.build();
    }

    private String responseFor(HttpExchange exchange) throws IOException {
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        return switch (exchange.getRequestURI().getPath().replaceFirst("^/v[0-9.]+", "")) {
            case "/_ping" -> "";
            case "/info" -> "{\"Swarm\": {\"ControlAvailable\": true}}";
            case "/networks", "/services" -> "[]";
            case "/secrets",
                    "/configs" -> JsonParser.parseString(exchange.getRequestURI().getQuery().replace("filters=", ""))
                            .getAsJsonObject().getAsJsonObject("name").keySet().stream()
                            .map("{\"ID\": \"id\", \"Spec\": {\"Name\": \"%s\"}}"::formatted).toList().toString();
            case "/services/create" -> {
                services.add(body);
                yield "{\"ID\": \"id\"}";
            }
            default -> "{\"ID\": \"id\", \"Scope\": \"swarm\"}";
        };
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
