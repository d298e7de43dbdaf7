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
 * Knows on which connections a client waits for an answer. Those are not idle, and keep their time while the others are ended: Jetty
 * fails a request whose connection was idle, and cuts an answer that is just being written.
 */
final class InFlightRequests extends Handler.Wrapper {

    /** So long may a connection be quiet at the end; what a client has just sent arrives in less. */
    private static final Duration LAST_PAUSE = Duration.ofMillis(50);

    private final Duration idle;
    private final Set<EndPoint> awaiting = new HashSet<>();
    private boolean ending;

    /** @param idle how long a connection may be quiet otherwise */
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

    /** As its connector knows it, without TLS. */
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

    /** Ends each connection as soon as nothing is awaited on it. */
    synchronized void endOthers(Connector... connectors) {
        ending = true;
        Arrays.stream(connectors)
                .flatMap(connector -> connector.getConnectedEndPoints().stream())
                .filter(connection -> !awaiting.contains(connection))
                .forEach(connection -> connection.setIdleTimeout(LAST_PAUSE.toMillis()));
    }
}
