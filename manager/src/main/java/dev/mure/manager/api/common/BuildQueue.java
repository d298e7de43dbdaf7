package dev.mure.manager.api.common;

import com.google.common.base.Throwables;
import io.grpc.Context;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Builds one kind of expensive response in turn, on a few platform threads. Virtual threads are neither preempted nor
 * scheduled fairly, so on them a burst of such requests would delay every other request, and the agents' heartbeats,
 * until all of them are built. An idle queue has no threads.
 */
public final class BuildQueue {

    private static final long IDLE_SECONDS = 10;

    /** Builds a response, or a part of one. */
    public interface Builder<T, E extends Exception> {
        T build() throws E, InterruptedException;
    }

    private final ThreadPoolExecutor threads;

    /** Creates a queue for responses that need only a processor. */
    public BuildQueue() {
        this(Runtime.getRuntime().availableProcessors());
    }

    public BuildQueue(int concurrency) {
        threads = new ThreadPoolExecutor(concurrency, concurrency, IDLE_SECONDS, TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(), Thread.ofPlatform().daemon().name("response-builder-", 0).factory());
        threads.allowCoreThreadTimeOut(true);
    }

    /** Waits for a turn, and runs the builder in the caller's gRPC context. */
    public <T, E extends Exception> T inTurn(Builder<T, E> builder) throws E, InterruptedException {
        Future<T> result = threads.submit(Context.current().wrap(builder::build));
        try {
            return result.get();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            Throwables.throwIfInstanceOf(cause, InterruptedException.class);
            Throwables.throwIfUnchecked(cause);
            @SuppressWarnings("unchecked") // The builder throws no other checked exception.
            E failure = (E) cause;
            throw failure;
        } finally {
            result.cancel(true);
        }
    }
}
