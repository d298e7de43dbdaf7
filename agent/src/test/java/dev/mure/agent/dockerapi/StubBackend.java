package dev.mure.agent.dockerapi;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A stub engine or manager with scripted responses. Works on raw bytes, so that tests see exactly what the proxy sends.
 */
final class StubBackend implements AutoCloseable {

    private static final Pattern CONTENT_LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    /** Responds to one request. */
    interface Script {
        void run(Call call) throws IOException;
    }

    /**
     * A received request and its connection.
     *
     * @param number the position of the request on its connection, starting at 1
     */
    record Call(String head, int number, SocketChannel channel, InputStream in, OutputStream out) {

        String body() throws IOException {
            Matcher length = CONTENT_LENGTH.matcher(head);
            return new String(in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0),
                    StandardCharsets.UTF_8);
        }

        void send(String text) throws IOException {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }

        /** Sends a JSON response, replacing single quotes with double quotes. */
        void reply(int status, String json) throws IOException {
            send("HTTP/1.1 " + status + " X\r\nContent-Length: " + json.getBytes(StandardCharsets.UTF_8).length
                    + "\r\n\r\n" + json.replace('\'', '"'));
            if (head.contains("Connection: close")) {
                channel.close();
            }
        }

        /** Blocks until the proxy closes the connection. */
        void hang() throws IOException {
            long _ = in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    private final Map<String, Script> scripts = new ConcurrentHashMap<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final AtomicInteger connections = new AtomicInteger();

    StubBackend(Path socket) throws IOException {
        server.bind(UnixDomainSocketAddress.of(socket));
        Thread _ = Thread.ofVirtual().start(() -> {
            try {
                while (true) {
                    SocketChannel client = server.accept();
                    connections.incrementAndGet();
                    Thread _ = Thread.ofVirtual().start(() -> serve(client));
                }
            } catch (IOException e) {
                // The server socket was closed.
            }
        });
    }

    /**
     * Registers the script for a request.
     *
     * @param request the method and path, or an asterisk for all other requests, which otherwise get a 404
     */
    StubBackend on(String request, Script script) {
        scripts.put(request, script);
        return this;
    }

    StubBackend on(String request, int status, String json) {
        return on(request, call -> {
            String _ = call.body();
            call.reply(status, json);
        });
    }

    /** Responds with the body of the request. */
    StubBackend echo(String request) {
        return on(request, call -> call.reply(201, call.body()));
    }

    /** Returns the method and decoded URI of each request received so far. */
    List<String> requests() {
        return requests;
    }

    int openConnections() {
        return connections.get();
    }

    private void serve(SocketChannel client) {
        try (client) {
            InputStream in = new BufferedInputStream(Channels.newInputStream(client));
            for (int number = 1; client.isOpen(); number++) {
                String head = readUntil(in, "\r\n\r\n");
                String request = head.substring(0, head.indexOf(" HTTP/"));
                requests.add(URLDecoder.decode(request, StandardCharsets.UTF_8));
                scripts.getOrDefault(request.replaceFirst("\\?.*", ""),
                        scripts.getOrDefault("*", call -> call.reply(404, "{'message':'not found'}")))
                        .run(new Call(head, number, client, in, Channels.newOutputStream(client)));
            }
        } catch (IOException e) {
            // The proxy closed the connection.
        } finally {
            connections.decrementAndGet();
        }
    }

    static String readUntil(InputStream in, String delimiter) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(delimiter, Math.max(0, text.length() - delimiter.length())) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException(text.toString());
            }
            text.append((char) next);
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
