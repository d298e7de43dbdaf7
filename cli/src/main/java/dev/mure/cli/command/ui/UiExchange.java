package dev.mure.cli.command.ui;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.node.template.JsonTreeWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One browser request and its response, either unary or a stream in the Connect protocol. */
final class UiExchange {
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
                    + " img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
    /** The largest request that managers accept. */
    private static final int MAX_REQUEST_BYTES = 4 << 20;
    private static final Duration PING_PERIOD = Duration.ofSeconds(1);
    private static final int FLAG_MESSAGE = 0;
    private static final int FLAG_END_STREAM = 2;
    private static final int FLAG_PING = 4;

    private final HttpExchange http;
    private boolean streaming;

    /** Supplies the messages of a stream. */
    interface Source {
        /** Returns the next message; null at the end of the stream. */
        byte @Nullable [] next();
    }

    UiExchange(HttpExchange http) {
        this.http = http;
    }

    boolean isGet() {
        return http.getRequestMethod().equals("GET");
    }

    String path() {
        return Objects.requireNonNullElse(http.getRequestURI().getRawPath(), "");
    }

    /** Returns a request header; empty if it is absent. */
    String header(String name) {
        return Objects.requireNonNullElse(http.getRequestHeaders().getFirst(name), "");
    }

    /** Returns the values of a query parameter. */
    List<String> parameters(String name) {
        return Stream.of(Objects.requireNonNullElse(http.getRequestURI().getRawQuery(), "").split("&"))
                .filter(pair -> pair.startsWith(name + '='))
                .map(pair -> URLDecoder.decode(pair.substring(name.length() + 1), StandardCharsets.UTF_8))
                .toList();
    }

    byte[] body() throws IOException {
        byte[] body = http.getRequestBody().readNBytes(MAX_REQUEST_BYTES + 1);
        if (body.length > MAX_REQUEST_BYTES) {
            throw new ControlApiException(Code.INVALID_ARGUMENT, "the request exceeds the limit of 4 MiB");
        }
        return body;
    }

    void respond(byte[] json) throws IOException {
        respond(200, "application/json", json);
    }

    void respond(int status, String type, byte[] body) throws IOException {
        sendHeaders(status, type, body.length);
        http.getResponseBody().write(body);
    }

    /**
     * Streams all messages of the source. Sends pings in between, because a disconnected browser is detected only by
     * writing to it.
     *
     * @param upstream the stream that the source reads from; closed when the browser disconnects
     */
    void stream(Source source, Closeable upstream) throws IOException {
        sendHeaders(200, "application/connect+json", 0);
        streaming = true;
        Thread pinger = Thread.ofVirtual().name("mure-ui-ping").start(() -> ping(upstream));
        try {
            for (byte[] message = source.next(); message != null; message = source.next()) {
                send(FLAG_MESSAGE, message);
            }
            send(FLAG_END_STREAM, json(Map.of()));
        } finally {
            // Do not interrupt the pinger during a write, which would close the connection.
            synchronized (this) {
                pinger.interrupt();
            }
        }
    }

    private void ping(Closeable upstream) {
        try (upstream) {
            while (true) {
                send(FLAG_PING, new byte[0]);
                Thread.sleep(PING_PERIOD);
            }
        } catch (IOException | InterruptedException e) {
            // The stream has ended.
        }
    }

    private synchronized void send(int flags, byte[] message) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new IOException("the stream is closed");
        }
        OutputStream out = http.getResponseBody();
        out.write(
                ByteBuffer.allocate(5 + message.length).put((byte) flags).putInt(message.length).put(message).array());
        out.flush();
    }

    /** Sends the error in the same format as a manager. */
    void fail(CommandException failure) throws IOException {
        Code code = failure instanceof ControlApiException rejection
                ? rejection.code()
                : failure.exitCode() == ExitCode.OUTCOME_UNKNOWN ? Code.UNKNOWN : Code.UNAVAILABLE;
        Map<String, String> error =
                new TreeMap<>(Map.of("code", code.text(), "message", String.valueOf(failure.getMessage())));
        if (streaming) {
            send(FLAG_END_STREAM,
                    json(Map.of("error", error)));
            return;
        }
        respond(switch (code) {
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND, UNIMPLEMENTED -> 404;
            case UNAVAILABLE -> 503;
            case UNKNOWN, INTERNAL -> 500;
            default -> 400;
        }, "application/json", json(error));
    }

    static byte[] json(Map<String, ?> object) {
        return JsonTreeWriter.compact(new TreeMap<>(object)).getBytes(StandardCharsets.UTF_8);
    }

    private void sendHeaders(int status, String type, int length) throws IOException {
        Headers headers = http.getResponseHeaders();
        headers.set("Content-Type", type);
        headers.set("Content-Security-Policy", CONTENT_SECURITY_POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        headers.set("Cache-Control", "no-store");
        http.sendResponseHeaders(status, length);
    }
}
