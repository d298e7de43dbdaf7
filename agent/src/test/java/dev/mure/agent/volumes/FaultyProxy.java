package dev.mure.agent.volumes;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;

/** A proxy on loopback in front of an S3 server, which answers some requests itself. */
final class FaultyProxy implements AutoCloseable {

    private static final String DENIED = "<Error><Code>AccessDenied</Code><Message>Access Denied.</Message></Error>";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final int serverPort;

    // Each sees the first line of a request.
    /** The requests that get the response of a proxy without a route. */
    volatile Predicate<String> notFound = _ -> false;
    /** The requests that get the response of a bucket's policy. */
    volatile Predicate<String> denied = _ -> false;

    FaultyProxy(int serverPort) throws IOException {
        this.serverPort = serverPort;
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                start(() -> serve(client));
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Serves one request. Its headers are signed, so they pass unchanged. */
    private void serve(Socket client) throws IOException {
        try (client) {
            String head = readHead(client.getInputStream());
            String request = head.lines().findFirst().orElse("");
            if (notFound.test(request)) {
                refuse(client, request, "404 Not Found", "404 page not found");
            } else if (denied.test(request)) {
                refuse(client, request, "403 Forbidden", DENIED);
            } else {
                try (Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
                    write(server, head.replaceFirst("\r\n", "\r\nConnection: close\r\n"));
                    start(() -> client.getInputStream().transferTo(server.getOutputStream()));
                    server.getInputStream().transferTo(client.getOutputStream());
                }
            }
        }
    }

    private static String readHead(InputStream input) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        while (!head.toString(StandardCharsets.ISO_8859_1).endsWith("\r\n\r\n")) {
            int next = input.read();
            if (next < 0) {
                throw new IOException("the client is gone");
            }
            head.write(next);
        }
        return head.toString(StandardCharsets.ISO_8859_1);
    }

    private static void refuse(Socket client, String request, String status, String body) throws IOException {
        write(client, "HTTP/1.1 " + status + "\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n"
                + (request.startsWith("HEAD") ? "" : body));
        // Closing with an unread body would reset the connection.
        client.shutdownOutput();
        client.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static void start(ToolProcess.Check work) {
        Thread.ofVirtual().start(() -> {
            try {
                work.run();
            } catch (IOException _) {
                // The other side has closed its socket.
            }
        });
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
