package dev.mure.lab.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The program in the {@code web} images: serves HTTP/1.1 with keep-alive, and completes requests in flight when it is
 * asked to stop. Its environment:
 * <ul>
 * <li>{@code PORT}: the loopback port;
 * <li>{@code FAIL_EVERY=N}: every N-th request gets the status 500;
 * <li>{@code FAIL_WHILE=FILE}: all requests get the status 500 while the file exists.
 * </ul>
 * Requests for {@code /health} never fail, and are not counted.
 */
public final class DemoWebServer {

    private static final String HEALTH_PATH = "/health";
    private static final int BACKLOG = 1024;
    /** How long a new connection counts as a request in flight, before it has sent anything. */
    private static final int FIRST_REQUEST_GRACE_MILLIS = 1000;

    private final String body;
    private final ServerSocket listener;
    private final int failEvery;
    private final Optional<Path> outageFile;
    private final AtomicLong requests = new AtomicLong();
    /** Has one party for the accept loop, one for {@link #stop}, and one for each request in flight. */
    private final Phaser inFlight = new Phaser(2);

    DemoWebServer(String body, Map<String, String> environment) throws IOException {
        this.body = body;
        this.failEvery = Integer.parseInt(environment.getOrDefault("FAIL_EVERY", "0"));
        this.outageFile = Optional.ofNullable(environment.get("FAIL_WHILE")).map(Path::of);
        this.listener = new ServerSocket(Integer.parseInt(environment.getOrDefault("PORT", "0")), BACKLOG,
                InetAddress.getLoopbackAddress());
    }

    /**
     * @param arguments the response body
     */
    public static void main(String[] arguments) throws IOException {
        DemoWebServer server = new DemoWebServer(arguments[0], System.getenv());
        Runtime.getRuntime().addShutdownHook(new Thread(server::stop));
        server.acceptUntilStopped();
    }

    int port() {
        return listener.getLocalPort();
    }

    void acceptUntilStopped() {
        try {
            while (true) {
                Socket client = listener.accept();
                inFlight.register();
                new Thread(() -> serve(client), "connection").start();
            }
        } catch (SocketException e) {
            // The server was stopped.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            inFlight.arriveAndDeregister();
        }
    }

    /** Stops accepting connections, and waits for the requests in flight, but not for idle connections. */
    void stop() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        inFlight.arriveAndAwaitAdvance();
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            if (!sendsPromptly(client, in)) {
                awaitWhileIdle(in);
            }
            while (exchange(client, in)) {
                awaitWhileIdle(in);
            }
        } catch (IOException e) {
            // The client has disconnected, or its request is malformed.
        } finally {
            inFlight.arriveAndDeregister();
        }
    }

    private static boolean sendsPromptly(Socket client, InputStream in) throws IOException {
        client.setSoTimeout(FIRST_REQUEST_GRACE_MILLIS);
        try {
            awaitInput(in);
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        } finally {
            client.setSoTimeout(0);
        }
    }

    private void awaitWhileIdle(InputStream in) throws IOException {
        inFlight.arriveAndDeregister();
        try {
            awaitInput(in);
        } finally {
            inFlight.register();
        }
    }

    private static void awaitInput(InputStream in) throws IOException {
        in.mark(1);
        in.read();
        in.reset();
    }

    /** Reads one request and responds. Returns true if the connection stays open. */
    private boolean exchange(Socket client, InputStream in) throws IOException {
        DemoRequest request = DemoRequest.read(in, client.getOutputStream());
        boolean fails = !request.target().equals(HEALTH_PATH) && failsNextRequest();
        boolean keepAlive = request.keepAlive() && !listener.isClosed();
        String content = body + (fails ? " failed\n" : "\n");
        String head = "HTTP/1.1 " + (fails ? "500 Internal Server Error" : "200 OK") + "\r\nContent-Length: "
                + content.getBytes(UTF_8).length + (keepAlive ? "" : "\r\nConnection: close") + "\r\n\r\n";
        client.getOutputStream().write((request.method().equals("HEAD") ? head : head + content).getBytes(UTF_8));
        return keepAlive;
    }

    private boolean failsNextRequest() {
        return (failEvery > 0 && requests.incrementAndGet() % failEvery == 0)
                || outageFile.filter(Files::exists).isPresent();
    }
}
