package dev.mure.manager.notifications;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;

/** A receiver on loopback that records its requests. A path that ends in {@code hang} or {@code endless} does that. */
final class WebhookServer implements AutoCloseable {
    record Received(String method, String uri, Headers headers, String body) {}

    final List<Received> received = new CopyOnWriteArrayList<>();
    final Map<String, String> responseHeaders = new ConcurrentHashMap<>();
    volatile int status = 200;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final HttpServer server;

    WebhookServer() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", this::handle);
        server.start();
    }

    String address() {
        return "127.0.0.1:" + server.getAddress().getPort();
    }

    String url(String path) {
        return "http://" + address() + path;
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String uri = exchange.getRequestURI().toString();
            received.add(new Received(exchange.getRequestMethod(), uri, exchange.getRequestHeaders(),
                    new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
            if (uri.endsWith("hang")) {
                closed.await();
            }
            responseHeaders.forEach(exchange.getResponseHeaders()::add);
            exchange.sendResponseHeaders(status, 0);
            do {
                exchange.getResponseBody().write(uri.getBytes(UTF_8));
            } while (uri.endsWith("endless"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        server.stop(0);
    }
}
