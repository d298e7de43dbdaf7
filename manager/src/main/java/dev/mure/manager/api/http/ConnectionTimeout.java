package dev.mure.manager.api.http;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;

/** Cuts a connection when something on it takes too long, however busy it looks meanwhile. */
final class ConnectionTimeout implements AutoCloseable {

    private final Scheduler.Task task;

    private ConnectionTimeout(Scheduler.Task task) {
        this.task = task;
    }

    /** From now on, until it is closed. */
    static ConnectionTimeout of(Request request, Duration limit) {
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        return new ConnectionTimeout(request.getComponents().getScheduler().schedule(endPoint::close, limit.toMillis(),
                TimeUnit.MILLISECONDS));
    }

    /** The same until an answer has gone out. */
    static Callback until(Callback callback, Request request, Duration limit) {
        ConnectionTimeout timing = of(request, limit);
        return Callback.from(callback, timing::close);
    }

    @Override
    public void close() {
        boolean _ = task.cancel();
    }
}
