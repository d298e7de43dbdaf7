package dev.mure.manager.api.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Callback;

/**
 * Detects that the client of a streamed response has closed its connection while there is nothing to write. Only for
 * connections that end with the response, because any further input from the client is discarded.
 */
final class DisconnectDetector implements Callback {

    private final EndPoint endPoint;
    private final Runnable onDisconnect;

    private DisconnectDetector(EndPoint endPoint, Runnable onDisconnect) {
        this.endPoint = endPoint;
        this.onDisconnect = onDisconnect;
    }

    /** Starts watching. The request body must already have been read. */
    static void watch(Request request, Runnable onDisconnect) {
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        // A quiet stream is not a stalled one.
        endPoint.setIdleTimeout(0);
        endPoint.tryFillInterested(new DisconnectDetector(endPoint, onDisconnect));
    }

    @Override
    public void succeeded() {
        try {
            ByteBuffer discard = ByteBuffer.allocate(1024);
            // Jetty's buffers are handed over in flush mode.
            discard.limit(0);
            int read = endPoint.fill(discard);
            while (read > 0) {
                discard.clear().limit(0);
                read = endPoint.fill(discard);
            }
            if (read == 0 && endPoint.tryFillInterested(this)) {
                return;
            }
        } catch (IOException e) {
            // Treated as a disconnect.
        }
        onDisconnect.run();
    }

    @Override
    public void failed(Throwable cause) {
        if (!(cause instanceof TimeoutException && endPoint.isOpen() && endPoint.tryFillInterested(this))) {
            onDisconnect.run();
        }
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
