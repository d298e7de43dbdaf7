package dev.mure.manager.api.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * The body of a streamed response. A write blocks until the connection has accepted the data, so a slow client applies
 * backpressure to the writer, and a client that stops reading times out.
 */
final class StreamBody {

    private final Response response;
    private final Duration timeout;

    /**
     * @param timeout maximum time to write one message
     */
    StreamBody(Response response, Duration timeout) {
        this.response = response;
        this.timeout = timeout;
    }

    void write(ByteBuffer bytes) throws IOException {
        Callback.Completable written = new Callback.Completable();
        response.write(false, bytes, written);
        try {
            written.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException("the client disconnected", e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("the client stopped reading", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
