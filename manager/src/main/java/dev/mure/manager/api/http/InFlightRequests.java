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
    private static final Duration LAST_PAUSE = Duration.ofMillis(50);

    private final Duration idle;
    private final Set<EndPoint> awaiting = new HashSet<>();
    private boolean ending;

    /**
     * @param idleTimeout the idle timeout outside shutdown
     */
    InFlightRequests(Duration idle, Handler handler) {
        super(handler);
        this.idle = idle;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        EndPoint connection = connection(request);
        request.addIdleTimeoutListener(_ -> false);
        begun(connection);
        Request.addCompletionListener(request, _ -> answered(connection));
        return super.handle(request, response, callback);
    }

    /** Returns the raw endpoint below TLS, which is the one that the connector tracks. */
    private static EndPoint connection(Request request) {
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        while (connection instanceof EndPoint.Wrapper wrapper) {
            connection = wrapper.unwrap();
        }
        return connection;
    }

    private synchronized void begun(EndPoint connection) {
        awaiting.add(connection);
        if (ending) {
            connection.setIdleTimeout(idle.toMillis());
        }
    }

    private synchronized void answered(EndPoint connection) {
        awaiting.remove(connection);
        if (ending) {
            connection.setIdleTimeout(LAST_PAUSE.toMillis());
        }
    }

    /** Closes each connection as soon as it has no request in flight. */
    synchronized void endOthers(Connector... connectors) {
        ending = true;
        Arrays.stream(connectors)
                .flatMap(connector -> connector.getConnectedEndPoints().stream())
                .filter(connection -> !awaiting.contains(connection))
                .forEach(connection -> connection.setIdleTimeout(LAST_PAUSE.toMillis()));
    }
}
