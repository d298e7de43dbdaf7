package dev.mure.it.traffic;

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
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that sends requests until its standard input is closed. It then prints the number of requests, the number
 * that failed, the maximum latency and the longest gap between responses in milliseconds, followed by the details of
 * the first failures. Each address has its own clients.
 */
final class LoadProgram {

    private static final int SLOW_REQUEST_PERIOD = 50;
    /**
     * Generous, because only refused or reset connections should count as lost. Latency on a busy host is left to the
     * benchmarks.
     */
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final long REQUEST_INTERVAL_NANOS = 10_000_000;

    private static final AtomicInteger SENT = new AtomicInteger();
    private static final Queue<String> LOST = new ConcurrentLinkedQueue<>();
    private static final AtomicLong MAX_LATENCY_MILLIS = new AtomicLong();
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
        /** Sends the client's next request, and returns the response if it is not the expected one. */
        Optional<String> send(int sequence) throws IOException, InterruptedException;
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
                            sequence -> exchange(address, "GET /" + (sequence % SLOW_REQUEST_PERIOD == 0 ? "long" : "")
                                    + " HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n", "HTTP/1.1 200");
                    case REDIS -> _ -> exchange(address, "PING\r\nQUIT\r\n", "+PONG");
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
        System.out.println(SENT + " " + LOST.size() + " " + MAX_LATENCY_MILLIS + " " + MAX_GAP_MILLIS);
        LOST.stream().limit(10).forEach(System.out::println);
    }

    private static void run(Client client, String address) {
        for (int sequence = 1; !stopped; sequence++) {
            int number = SENT.incrementAndGet();
            long startNanos = System.nanoTime();
            Optional<String> failure;
            try {
                failure = client.send(sequence);
            } catch (IOException | InterruptedException e) {
                failure = Optional.of(e.toString());
            }
            long now = System.nanoTime();
            long millis = (now - startNanos) / 1_000_000;
            MAX_LATENCY_MILLIS.accumulateAndGet(millis, Math::max);
            if (failure.isEmpty()) {
                MAX_GAP_MILLIS.accumulateAndGet((now - LAST_RESPONSE_NANOS.getAndSet(now)) / 1_000_000, Math::max);
            } else {
                LOST.add(Instant.now() + " request " + number + " to " + address + " after " + millis + " ms: "
                        + failure.get());
            }
            LockSupport.parkNanos(REQUEST_INTERVAL_NANOS);
        }
    }

    private static Optional<String> exchange(String address, String request, String expectedPrefix) throws IOException {
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
                    TIMEOUT_MILLIS);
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
        return _ -> {
            HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
            return response.statusCode() == 200 && response.version() == version
                    ? Optional.empty()
                    : Optional.of(response.version() + " " + response.statusCode() + " " + response.body().strip());
        };
    }
}
