package dev.mure.it.traffic;

import dev.mure.it.traffic.RequestLoad.SlowRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that sends requests until its standard input is closed. It then prints the number of requests, the number
 * that failed, the longest gap between responses in milliseconds and the number of slowest requests, followed by a line
 * for each of the slowest requests and of the first failures. Each address has its own clients.
 */
final class LoadProgram {

    private static final int SLOW_REQUEST_PERIOD = 50;
    /**
     * Generous, because only refused or reset connections should count as lost. Latency on a busy host is left to the
     * benchmarks.
     */
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final long REQUEST_INTERVAL_NANOS = 10_000_000;
    private static final int MAX_REPORTED = 10;

    private static final AtomicInteger SENT = new AtomicInteger();
    private static final Queue<String> LOST = new ConcurrentLinkedQueue<>();
    /** The slowest first. */
    private static final List<SlowRequest> SLOWEST = new ArrayList<>();
    private static final AtomicLong LAST_RESPONSE_NANOS = new AtomicLong(System.nanoTime());
    private static final AtomicLong MAX_GAP_MILLIS = new AtomicLong();
    private static volatile boolean stopped;

    private LoadProgram() {}

    enum RequestType {
        /** HTTP on a new connection per request. Some requests take the server a second. */
        WEB,
        /** A Redis command on a new connection per request. */
        REDIS,
        /** POST requests, which nobody may retry, on kept connections: half of the clients use HTTP/2. */
        HTTPS
    }

    private interface Client {
        /**
         * Sends the client's next request, and returns the response if it is not the expected one.
         *
         * @param onConnected called after the TCP handshake, if the client sees it
         */
        Optional<String> send(int sequence, Runnable onConnected) throws IOException, InterruptedException;
    }

    /**
     * @param arguments a {@link RequestType}, the number of clients per address, then the addresses: URLs for HTTPS,
     *     otherwise HOST:PORT
     */
    public static void main(String[] arguments) throws Exception {
        RequestType type = RequestType.valueOf(arguments[0]);
        List<Thread> clients = new ArrayList<>();
        int clientsPerAddress = Integer.parseInt(arguments[1]);
        for (String address : List.of(arguments).subList(2, arguments.length)) {
            for (int i = 0; i < clientsPerAddress; i++) {
                Client client = switch (type) {
                    case WEB ->
                            (sequence, onConnected) -> exchange(address,
                                    "GET /" + (sequence % SLOW_REQUEST_PERIOD == 0 ? "long" : "")
                                            + " HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n",
                                    "HTTP/1.1 200", onConnected);
                    case REDIS -> (_, onConnected) -> exchange(address, "PING\r\nQUIT\r\n", "+PONG", onConnected);
                    case HTTPS -> httpsClient(address, i % 2 == 0 ? Version.HTTP_2 : Version.HTTP_1_1);
                };
                clients.add(Thread.ofVirtual().start(() -> run(client, address)));
            }
        }
        int _ = System.in.read();
        stopped = true;
        for (Thread client : clients) {
            client.join();
        }
        System.out.println(SENT + " " + LOST.size() + " " + MAX_GAP_MILLIS + " " + SLOWEST.size());
        SLOWEST.forEach(request -> System.out.println(request.format()));
        LOST.stream().limit(MAX_REPORTED).forEach(System.out::println);
    }

    private static void run(Client client, String address) {
        for (int sequence = 1; !stopped; sequence++) {
            int number = SENT.incrementAndGet();
            Instant start = Instant.now();
            long startNanos = System.nanoTime();
            AtomicLong connectedNanos = new AtomicLong(startNanos);
            Optional<String> failure;
            try {
                failure = client.send(sequence, () -> connectedNanos.set(System.nanoTime()));
            } catch (IOException | InterruptedException e) {
                failure = Optional.of(e.toString());
            }
            long now = System.nanoTime();
            long millis = (now - startNanos) / 1_000_000;
            recordLatency(new SlowRequest(start, address, millis, (connectedNanos.get() - startNanos) / 1_000_000));
            if (failure.isEmpty()) {
                MAX_GAP_MILLIS.accumulateAndGet((now - LAST_RESPONSE_NANOS.getAndSet(now)) / 1_000_000, Math::max);
            } else {
                LOST.add(Instant.now() + " request " + number + " to " + address + " after " + millis + " ms: "
                        + failure.get());
            }
            LockSupport.parkNanos(REQUEST_INTERVAL_NANOS);
        }
    }

    private static synchronized void recordLatency(SlowRequest request) {
        SLOWEST.add(request);
        SLOWEST.sort(Comparator.comparingLong(SlowRequest::millis).reversed());
        if (SLOWEST.size() > MAX_REPORTED) {
            SLOWEST.removeLast();
        }
    }

    private static Optional<String> exchange(String address, String request, String expectedPrefix,
            Runnable onConnected) throws IOException {
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
                    TIMEOUT_MILLIS);
            onConnected.run();
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return response.startsWith(expectedPrefix) ? Optional.empty() : Optional.of(response);
        }
    }

    private static Client httpsClient(String url, Version version) {
        HttpClient client = HttpClient.newBuilder().version(version).build();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url)).POST(BodyPublishers.ofString("order"))
                .timeout(Duration.ofMillis(TIMEOUT_MILLIS)).build();
        return (_, _) -> {
            HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
            return response.statusCode() == 200 && response.version() == version
                    ? Optional.empty()
                    : Optional.of(response.version() + " " + response.statusCode() + " " + response.body().strip());
        };
    }
}
