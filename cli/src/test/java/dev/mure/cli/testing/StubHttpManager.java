package dev.mure.cli.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.mure.v1.Denial;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * A stub of a manager's HTTP API. Sends the responses configured for each method in order, and repeats the last one.
 */
public final class StubHttpManager implements AutoCloseable {

    /** Writes the response to a request. */
    public interface Response {
        void send(OutputStream out, InputStream in) throws IOException;
    }

    /** A recorded request. */
    public record Request(String method, Map<String, String> headers, ByteString body) {}

    private final ServerSocketChannel server;
    private final Thread thread;
    private final String address;
    private final Map<String, Queue<Response>> responses = new HashMap<>();
    private final List<Request> requests = new ArrayList<>();

    private StubHttpManager(ServerSocketChannel server, String address) {
        this.server = server;
        this.address = address;
        thread = new Thread(this::serve, "fake-manager");
        thread.setDaemon(true);
        thread.start();
    }

    public static StubHttpManager onUnixSocket(Path socket) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        server.bind(UnixDomainSocketAddress.of(socket));
        return new StubHttpManager(server, "unix://" + socket);
    }

    public static StubHttpManager onTcp() throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open();
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return new StubHttpManager(server,
                "http://127.0.0.1:" + ((InetSocketAddress) server.getLocalAddress()).getPort());
    }

    /** Returns the address in the format of {@code --host}. */
    public String address() {
        return address;
    }

    public StubHttpManager respond(String method, MessageLite message) {
        return respond(method, ok(message));
    }

    public synchronized StubHttpManager respond(String method, Response response) {
        responses.computeIfAbsent(method, _ -> new ArrayDeque<>()).add(response);
        return this;
    }

    public StubHttpManager reject(String method, int status, String code, String message) {
        return respond(method, error(status, code, message));
    }

    /** Returns all requests received so far. */
    public synchronized List<Request> requests() {
        return List.copyOf(requests);
    }

    /** Returns the bodies of the requests to a method. */
    public List<byte[]> bodies(String method) {
        List<byte[]> bodies = new ArrayList<>();
        for (Request request : requests()) {
            if (request.method().equals(method)) {
                bodies.add(request.body().toByteArray());
            }
        }
        return bodies;
    }

    public static Response ok(MessageLite message) {
        return (out, _) -> send(out, "200 OK", "application/proto", message.toByteArray());
    }

    public static Response json(String body) {
        return (out, _) -> send(out, "200 OK", "application/json", body.getBytes(StandardCharsets.UTF_8));
    }

    /** Like {@link #ok}, but sends the body in chunks of a few bytes, as a server is allowed to. */
    public static Response okInChunks(MessageLite message) {
        return (out, _) -> {
            write(out, "HTTP/1.1 200 OK\r\ncontent-type: application/proto\r\ntransfer-encoding: chunked\r\n\r\n");
            ByteBuffer remaining = message.toByteString().asReadOnlyByteBuffer();
            while (remaining.hasRemaining()) {
                byte[] part = new byte[Math.min(7, remaining.remaining())];
                remaining.get(part);
                write(out, Integer.toHexString(part.length) + ";note=x\r\n");
                out.write(part);
                write(out, "\r\n");
            }
            write(out, "0\r\nTrailer: y\r\n\r\n");
        };
    }

    public static Response error(int status, String code, String message) {
        return (out, _) -> send(out, status + " X", "application/json",
                ("{\"code\":\"" + code + "\",\"details\":[{\"type\":\"x\"}],\"message\":\"" + message + "\"}")
                        .getBytes(StandardCharsets.UTF_8));
    }

    public static Response denied(String message, Denial denial) {
        return (out, _) -> send(out, "403 X", "application/json", """
                {"code":"permission_denied","message":"%s","details":[{"type":"mure.v1.Denial","value":"%s"}]}"""
                .formatted(message, Base64.getEncoder().withoutPadding().encodeToString(denial.toByteArray()))
                .getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the error that a manager sends when quorum is lost. */
    public static Response quorumLost(String message) {
        return (out, _) -> send(out, "503 X", "application/json",
                ("{\"code\":\"unavailable\",\"message\":\"" + message
                        + "\",\"details\":[{\"type\":\"mure.v1.QuorumLost\",\"value\":\"\"}]}")
                        .getBytes(StandardCharsets.UTF_8));
    }

    /** Reads the request and closes the connection without responding. */
    public static Response disconnect() {
        return (_, _) -> {};
    }

    /** Streams the messages, followed by {@code end}: the end-of-stream JSON, or empty for a stream that breaks. */
    public static Response stream(List<? extends MessageLite> messages, String end) {
        return (out, _) -> {
            write(out,
                    "HTTP/1.1 200 OK\r\nContent-Type: application/connect+proto\r\nTransfer-Encoding: chunked\r\n\r\n");
            for (MessageLite message : messages) {
                writeChunk(out, envelope(0, message.toByteArray()));
            }
            if (!end.isEmpty()) {
                writeChunk(out, envelope(2, end.getBytes(StandardCharsets.UTF_8)));
                write(out, "0\r\n\r\n");
            }
        };
    }

    /** Streams the messages in one chunk, and the successful end in another. */
    public static Response batch(List<? extends MessageLite> messages) {
        return (out, in) -> {
            stream(List.of(), "").send(out, in);
            ByteArrayOutputStream chunk = new ByteArrayOutputStream();
            messages.forEach(message -> chunk.writeBytes(envelope(0, message.toByteArray())));
            writeChunk(out, chunk.toByteArray());
            writeChunk(out, envelope(2, "{}".getBytes(StandardCharsets.UTF_8)));
        };
    }

    /** Streams the messages, then keeps the stream open until the client disconnects. */
    public static Response openStream(List<? extends MessageLite> messages) {
        return (out, in) -> {
            stream(messages, "").send(out, in);
            out.flush();
            while (in.read() >= 0) {
                // Discard all input until EOF.
            }
        };
    }

    /**
     * Stops accepting connections. Waits for the accept thread, because the socket is fully closed only after that
     * thread wakes up.
     */
    @Override
    public void close() throws IOException {
        server.close();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void serve() {
        while (server.isOpen()) {
            try {
                SocketChannel client = server.accept();
                Thread thread = new Thread(() -> serve(client), "fake-manager-client");
                thread.setDaemon(true);
                thread.start();
            } catch (IOException e) {
                // The server socket was closed.
            }
        }
    }

    private void serve(SocketChannel client) {
        try (client) {
            InputStream in = Channels.newInputStream(client);
            OutputStream out = Channels.newOutputStream(client);
            Request request = readRequest(in);
            nextResponse(request).send(out, in);
        } catch (IOException e) {
            // The client disconnected, which some tests do on purpose.
        }
    }

    private synchronized Response nextResponse(Request request) {
        requests.add(request);
        Queue<Response> queue = responses.get(request.method());
        if (queue == null) {
            return error(501, "unimplemented", "the fake has no answer to " + request.method());
        }
        return queue.size() > 1 ? queue.remove() : queue.element();
    }

    private static Request readRequest(InputStream in) throws IOException {
        String line = readLine(in);
        Map<String, String> headers = new HashMap<>();
        for (String header = readLine(in); !header.isEmpty(); header = readLine(in)) {
            int colon = header.indexOf(':');
            headers.put(header.substring(0, colon), header.substring(colon + 1).trim());
        }
        ByteString body =
                ByteString.copyFrom(in.readNBytes(Integer.parseInt(headers.getOrDefault("Content-Length", "0"))));
        return new Request(line.substring(line.lastIndexOf('/', line.indexOf(" HTTP/")) + 1, line.indexOf(" HTTP/")),
                headers, body);
    }

    private static String readLine(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int character = in.read(); character != '\n'; character = in.read()) {
            if (character < 0) {
                throw new IOException("the client went");
            }
            if (character != '\r') {
                line.write(character);
            }
        }
        return line.toString(StandardCharsets.US_ASCII);
    }

    private static void send(OutputStream out, String status, String contentType, byte[] body) throws IOException {
        write(out, "HTTP/1.1 " + status + "\r\nContent-Type: " + contentType + "; charset=utf-8\r\nContent-Length: "
                + body.length + "\r\n\r\n");
        out.write(body);
    }

    private static byte[] envelope(int flags, byte[] message) {
        return ByteBuffer.allocate(5 + message.length).put((byte) flags).putInt(message.length).put(message).array();
    }

    private static void writeChunk(OutputStream out, byte[] bytes) throws IOException {
        write(out, Integer.toHexString(bytes.length) + "\r\n");
        out.write(bytes);
        write(out, "\r\n");
    }

    private static void write(OutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.US_ASCII));
    }
}
