package dev.mure.manager.api.http;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Tracks the connections that have a request in flight. These are not idle, and keep their timeout while the other
 * connections are closed at shutdown. Otherwise Jetty fails a request whose connection was idle, and aborts a response
 * that is being written.
 */
final class InFlightRequests extends Handler.Wrapper {

    /** Idle timeout during shutdown; long enough for data that a client has just sent to arrive. */
    private static final Duration SHUTDOWN_IDLE_TIMEOUT = Duration.ofMillis(50);

    private final Duration idleTimeout;
    private final Set<EndPoint> active = new HashSet<>();
    private boolean shuttingDown;

    /**
     * @param idleTimeout the idle timeout outside shutdown
     */
    InFlightRequests(Duration idleTimeout, Handler handler) {
        super(handler);
        this.idleTimeout = idleTimeout;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        EndPoint connection = rawEndPoint(request);
        request.addIdleTimeoutListener(_ -> false);
        onRequestStarted(connection);
        Request.addCompletionListener(request, _ -> onRequestCompleted(connection));
        return super.handle(request, response, callback);
    }

    /** Returns the raw endpoint below TLS, which is the one that the connector tracks. */
    private static EndPoint rawEndPoint(Request request) {
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        while (connection instanceof EndPoint.Wrapper wrapper) {
            connection = wrapper.unwrap();
        }
        return connection;
    }

    private synchronized void onRequestStarted(EndPoint connection) {
        active.add(connection);
        if (shuttingDown) {
            connection.setIdleTimeout(idleTimeout.toMillis());
        }
    }

    private synchronized void onRequestCompleted(EndPoint connection) {
        active.remove(connection);
        if (shuttingDown) {
            connection.setIdleTimeout(SHUTDOWN_IDLE_TIMEOUT.toMillis());
        }
    }

    /** Closes each connection as soon as it has no request in flight. */
    synchronized void closeWhenIdle(Connector... connectors) {
        shuttingDown = true;
        Arrays.stream(connectors)
                .flatMap(connector -> connector.getConnectedEndPoints().stream())
                .filter(connection -> !active.contains(connection))
                .forEach(connection -> connection.setIdleTimeout(SHUTDOWN_IDLE_TIMEOUT.toMillis()));
    }
}
