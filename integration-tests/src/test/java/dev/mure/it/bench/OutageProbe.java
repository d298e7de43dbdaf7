package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Records the longest time for which a PostgreSQL server on this host accepts no client. */
final class OutageProbe implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int PROTOCOL_3 = 3 << 16;
    private static final byte[] PARAMETERS = "user\0postgres\0\0".getBytes(StandardCharsets.US_ASCII);
    /** A server that is starting or stopping responds with an error instead. */
    private static final int AUTHENTICATION_REQUEST = 'R';

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private volatile long lastAcceptedNanos = System.nanoTime();
    private volatile long longestNanos;

    OutageProbe(int port) {
        var _ = timer.scheduleWithFixedDelay(() -> probe(port), 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void probe(int port) {
        if (accepts(port)) {
            long now = System.nanoTime();
            longestNanos = Math.max(longestNanos, now - lastAcceptedNanos);
            lastAcceptedNanos = now;
        }
    }

    private static boolean accepts(int port) {
        int length = 2 * Integer.BYTES + PARAMETERS.length;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL_3).put(PARAMETERS).array());
            return socket.getInputStream().read() == AUTHENTICATION_REQUEST;
        } catch (IOException _) {
            return false;
        }
    }

    /** Waits until the server accepts a client again, and returns the longest outage. */
    Duration awaitLongestOutage() {
        long now = System.nanoTime();
        await("PostgreSQL accepts a client").atMost(TIMEOUT).until(() -> lastAcceptedNanos > now);
        return Duration.ofNanos(longestNanos);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
