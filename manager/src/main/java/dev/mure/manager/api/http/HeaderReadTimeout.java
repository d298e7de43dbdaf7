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
 * Cuts connections whose client has begun a request, or has just connected, and does not get on with it: Jetty's idle timeout begins
 * anew with each byte. The time counts until the head of the request is there, TLS handshake included.
 */
final class HeaderReadTimeout extends AbstractLifeCycle implements Connection.Listener {

    private final Duration timeout;
    private final Scheduler scheduler;
    private final Map<Connection, Waiting> connections = new ConcurrentHashMap<>();

    /**
     * What a connection looked like when it was looked at.
     *
     * @param requests that have begun to be handled
     * @param bytes that had come in when it was first seen waiting for the next one
     * @param sinceNanos from when the time counts; of no meaning while nothing of the next request is there
     */
    private record Waiting(long requests, long bytes, long sinceNanos) {}

    /** @param timeout until the head of a request is there */
    HeaderReadTimeout(Duration timeout, Scheduler scheduler) {
        this.timeout = timeout;
        this.scheduler = scheduler;
    }

    @Override
    protected void doStart() {
        lookAgainSoon();
    }

    @Override
    public void onOpened(Connection connection) {
        if (connection instanceof ConnectionMetaData) {
            connections.put(connection, new Waiting(0, 0, System.nanoTime()));
        }
    }

    @Override
    public void onClosed(Connection connection) {
        connections.remove(connection);
    }

    private void lookAgainSoon() {
        scheduler.schedule(this::look, Math.max(1, timeout.toMillis() / 10), TimeUnit.MILLISECONDS);
    }

    private void look() {
        long now = System.nanoTime();
        connections.replaceAll((connection, before) -> look(connection, before, now));
        if (isRunning()) {
            lookAgainSoon();
        }
    }

    private Waiting look(Connection connection, Waiting before, long now) {
        long requests = connection.getMessagesIn();
        long bytes = connection.getBytesIn();
        boolean handling = requests > connection.getMessagesOut();
        boolean first = requests == 0;
        if (handling || requests != before.requests || (!first && bytes == before.bytes)) {
            return new Waiting(requests, bytes, now);
        }
        if (now - before.sinceNanos > timeout.toNanos()) {
            connection.getEndPoint().close();
        }
        return before;
    }
}
