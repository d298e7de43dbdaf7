package dev.mure.manager.api.http;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Scheduler;

/** Closes a connection when an operation on it takes too long, even if the connection is not idle. */
final class ConnectionTimeout implements AutoCloseable {

    private final Scheduler.Task task;

    private ConnectionTimeout(Scheduler.Task task) {
        this.task = task;
    }

    /** Starts the timeout; closing the returned object cancels it. */
    static ConnectionTimeout of(Request request, Duration timeout) {
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        return new ConnectionTimeout(
                request.getComponents().getScheduler().schedule(endPoint::close, timeout.toMillis(),
                        TimeUnit.MILLISECONDS));
    }

    @Override
    public void close() {
        boolean _ = task.cancel();
    }
}
