package dev.mure.manager.api.common;

import io.grpc.Context;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs a long-lived streaming response on its own thread. The thread may outlive the server, which waits for its calls
 * only for a limited time.
 */
public final class StreamThread {

    private StreamThread() {}

    /** Starts a thread in the gRPC context of the current call. */
    public static void start(String name, Runnable work) {
        Thread.ofVirtual().name(name).start(Context.current().wrap(ignoringServerShutdown(work)));
    }

    /**
     * Ignores the exception that a send throws once the server's executors have shut down; there is no client left to
     * notify.
     */
    static Runnable ignoringServerShutdown(Runnable work) {
        return () -> {
            try {
                work.run();
            } catch (RejectedExecutionException e) {
                // The client sees a broken connection.
            }
        };
    }
}
