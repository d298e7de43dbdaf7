package dev.mure.manager.api.common;

import io.grpc.Context;
import java.util.concurrent.RejectedExecutionException;

/** The thread of an answer that goes on for long. It may outlive the server, which waits for its calls only for a while. */
public final class StreamThread {

    private StreamThread() {}

    /** Starts one in the context of the present call. */
    public static void start(String name, Runnable work) {
        Thread.ofVirtual().name(name).start(Context.current().wrap(untilTheServerEnds(work)));
    }

    /** To send anything fails so once the server's own threads have ended; then nobody is left who could be told. */
    static Runnable untilTheServerEnds(Runnable work) {
        return () -> {
            try {
                work.run();
            } catch (RejectedExecutionException e) {
                // The client sees a broken connection.
            }
        };
    }
}
