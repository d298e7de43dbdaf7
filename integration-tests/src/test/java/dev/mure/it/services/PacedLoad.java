package dev.mure.it.services;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Sends HTTP requests at a fixed rate, and counts those that fail. */
public final class PacedLoad implements AutoCloseable {

    private static final int TIMEOUT_MILLIS = 30_000;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();

    public PacedLoad(String domain, int port, int requestsPerSecond) {
        this(() -> succeeds(domain, port), requestsPerSecond);
    }

    /** @param request sends one request, and returns true if it succeeds */
    PacedLoad(BooleanSupplier request, int requestsPerSecond) {
        var _ = timer.scheduleAtFixedRate(() -> {
            failed.addAndGet(request.getAsBoolean() ? 0 : 1);
            sent.incrementAndGet();
        }, 0, 1_000_000 / requestsPerSecond, TimeUnit.MICROSECONDS);
    }

    /** Sends one request, and returns true if its status is 200. */
    public static boolean succeeds(String domain, int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream()
                    .write(("GET / HTTP/1.1\r\nHost: " + domain + "\r\nConnection: close\r\n\r\n").getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII).startsWith("HTTP/1.1 200");
        } catch (IOException e) {
            return false;
        }
    }

    public long sent() {
        return sent.get();
    }

    public long failed() {
        return failed.get();
    }

    /** Stops the load, and waits for the request in flight. */
    @Override
    public void close() {
        timer.close();
    }
}
