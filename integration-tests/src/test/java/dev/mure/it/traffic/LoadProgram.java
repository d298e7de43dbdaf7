package dev.mure.it.traffic;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A program that sends requests, each on a new connection, until its standard input is closed. It then prints the
 * number of requests, the number that failed, the maximum latency and the longest gap between responses in
 * milliseconds, followed by the details of the first failures. Each address has its own clients, and some of their
 * requests take the server a second.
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

    /** The request to send, and the prefix of a successful response. */
    enum RequestType {
        WEB("GET /%s HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n", "HTTP/1.1 200"),
        REDIS("PING\r\nQUIT\r\n", "+PONG");

        private final String template;
        private final String response;

        RequestType(String template, String response) {
            this.template = template;
            this.response = response;
        }
    }

    /**
     * @param arguments a {@link RequestType}, the number of clients per address, then the addresses as HOST:PORT
     */
    public static void main(String[] arguments) throws Exception {
        RequestType request = RequestType.valueOf(arguments[0]);
        List<Thread> clients = new ArrayList<>();
        int clientsPerAddress = Integer.parseInt(arguments[1]);
        for (String address : List.of(arguments).subList(2, arguments.length)) {
            int colon = address.lastIndexOf(':');
            for (int i = 0; i < clientsPerAddress; i++) {
                clients.add(Thread.ofVirtual().start(() -> runClient(request, address.substring(0, colon),
                        Integer.parseInt(address.substring(colon + 1)))));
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

    private static void runClient(RequestType request, String host, int port) {
        for (int i = 1; !stopped; i++) {
            int number = SENT.incrementAndGet();
            long startNanos = System.nanoTime();
            String response =
                    send(host, port, String.format(request.template, i % SLOW_REQUEST_PERIOD == 0 ? "long" : ""));
            long millis = (System.nanoTime() - startNanos) / 1_000_000;
            MAX_LATENCY_MILLIS.accumulateAndGet(millis, Math::max);
            if (response.startsWith(request.response)) {
                long now = System.nanoTime();
                MAX_GAP_MILLIS.accumulateAndGet((now - LAST_RESPONSE_NANOS.getAndSet(now)) / 1_000_000, Math::max);
            } else {
                LOST.add(
                        Instant.now() + " request " + number + " to " + host + " after " + millis + " ms: " + response);
            }
            LockSupport.parkNanos(REQUEST_INTERVAL_NANOS);
        }
    }

    private static String send(String host, int port, String request) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
