package dev.mure.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * An HTTP proxy with a password that leads only to one ACME authority. Decrypts the traffic, and withholds the responses
 * to chosen requests. The authority has then acted, and its client does not know: the worst moment for the client to die.
 */
final class AcmeRelay implements AutoCloseable {

    static final String LOGIN = "ann:proxy-password";

    private static final Pattern REQUEST_LINE = Pattern.compile("(?:GET|HEAD|POST) (/[\\w-]+)\\S* HTTP/1.1");

    private final SSLContext tls;
    private final int authorityPort;
    private final ServerSocket listener;
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Queue<String> toWithhold = new ConcurrentLinkedQueue<>();
    private final List<String> withheld = new CopyOnWriteArrayList<>();

    AcmeRelay(int port, SSLContext tls, int authorityPort) throws IOException {
        this.tls = tls;
        this.authorityPort = authorityPort;
        this.listener = new ServerSocket(port, 0, InetAddress.ofLiteral("127.0.0.1"));
        Thread.ofVirtual().start(this::accept);
    }

    /** Returns the first path segment of every request so far. */
    List<String> requests() {
        return List.copyOf(requests);
    }

    /** Withholds one response for each of these first path segments, in this order. */
    void withhold(List<String> paths) {
        withheld.clear();
        toWithhold.addAll(paths);
    }

    boolean hasWithheld(String path) {
        return withheld.contains(path);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Thread.ofVirtual().start(() -> relay(client));
            }
        } catch (IOException e) {
            // The relay is closed.
        }
    }

    /** Responds to the CONNECT request, and returns the server's side of the TLS connection within it. */
    private Socket openTunnel(Socket connection) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = connection.getInputStream().read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        if (head.indexOf("CONNECT " + Pebble.HOST + ':' + authorityPort + ' ') != 0
                || head.indexOf(": Basic " + Base64.getEncoder().encodeToString(LOGIN.getBytes(ISO_8859_1))) < 0) {
            throw new IOException("the request is for another host, or lacks the password");
        }
        connection.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
        return tls.getSocketFactory().createSocket(connection, InputStream.nullInputStream(), true);
    }

    private void relay(Socket connection) {
        AtomicReference<String> path = new AtomicReference<>("");
        try (connection;
                Socket client = openTunnel(connection);
                Socket authority = tls.getSocketFactory().createSocket("127.0.0.1", authorityPort)) {
            Thread.ofVirtual().start(() -> copy(authority, client, _ -> !withholds(path)));
            copy(client, authority, text -> {
                Matcher line = REQUEST_LINE.matcher(text);
                if (line.lookingAt()) {
                    path.set(line.group(1));
                    requests.add(line.group(1));
                }
                return true;
            });
        } catch (IOException e) {
            // The client retries.
        }
    }

    private boolean withholds(AtomicReference<String> path) {
        String current = path.get();
        return current != null && current.equals(toWithhold.peek()) && toWithhold.remove(current)
                && withheld.add(current);
    }

    /** Copies until the end of the stream, or until the filter rejects a piece. */
    private static void copy(Socket from, Socket to, Predicate<String> filter) {
        byte[] buffer = new byte[1 << 14];
        try {
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count > 0
                    && filter.test(new String(buffer, 0, count, ISO_8859_1)); count = in.read(buffer)) {
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException e) {
            // One side has closed the connection, or was killed.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
