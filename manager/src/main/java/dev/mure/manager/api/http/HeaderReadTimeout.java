package dev.mure.manager.api.http;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Closes connections whose client has just connected or started a request but does not complete the request headers in
 * time. Jetty's idle timeout is not enough, because every byte resets it. The timeout includes the TLS handshake.
 */
final class HeaderReadTimeout extends AbstractLifeCycle implements Connection.Listener {

    private final Duration timeout;
    private final Scheduler scheduler;
    private final Map<Connection, Progress> connections = new ConcurrentHashMap<>();

    /**
     * The state of a connection at a check.
     *
     * @param requests the number of requests whose handling has started
     * @param bytes the bytes received when the connection was first seen waiting for the next request
     * @param sinceNanos the start of the timeout; meaningless until the first byte of the next request arrives
     */
    private record Progress(long requests, long bytes, long sinceNanos) {}

    /**
     * @param timeout maximum time to receive the request headers
     */
    HeaderReadTimeout(Duration timeout, Scheduler scheduler) {
        this.timeout = timeout;
        this.scheduler = scheduler;
    }

    @Override
    protected void doStart() {
        scheduleCheck();
    }

    @Override
    public void onOpened(Connection connection) {
        if (connection instanceof ConnectionMetaData) {
            connections.put(connection, new Progress(0, 0, System.nanoTime()));
        }
    }

    @Override
    public void onClosed(Connection connection) {
        connections.remove(connection);
    }

    private void scheduleCheck() {
        scheduler.schedule(this::check, Math.max(1, timeout.toMillis() / 10), TimeUnit.MILLISECONDS);
    }

    private void check() {
        long now = System.nanoTime();
        connections.replaceAll((connection, previous) -> check(connection, previous, now));
        if (isRunning()) {
            scheduleCheck();
        }
    }

    private Progress check(Connection connection, Progress previous, long now) {
        long requests = connection.getMessagesIn();
        long bytes = connection.getBytesIn();
        boolean handling = requests > connection.getMessagesOut();
        boolean first = requests == 0;
        if (handling || requests != previous.requests || (!first && bytes == previous.bytes)) {
            return new Progress(requests, bytes, now);
        }
        if (now - previous.sinceNanos > timeout.toNanos()) {
            connection.getEndPoint().close();
        }
        return previous;
    }
}
