package dev.mure.manager.api.grpc;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Runs the expensive steps of TLS handshakes on at most half of the processors. On the threads that serve calls,
 * hundreds of reconnecting agents would delay the heartbeats of all others. What is bounded is computation rather than
 * open handshakes, so a client that stalls takes nothing from the rest.
 */
final class HandshakeExecutor implements Executor, AutoCloseable {

    /** A handshake queues twice, and must still end well within its timeout. */
    private static final Duration MAX_QUEUE_TIME = Duration.ofSeconds(1);
    private static final Duration IDLE_THREAD_TIMEOUT = Duration.ofSeconds(10);

    private record Step(Runnable action, long queuedNanos) implements Runnable {

        @Override
        public void run() {
            action.run();
        }
    }

    private final ThreadPoolExecutor threads;
    private final LongSupplier nanoTime;

    HandshakeExecutor() {
        this(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), System::nanoTime);
    }

    HandshakeExecutor(int threadCount, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        threads = new ThreadPoolExecutor(threadCount, threadCount, IDLE_THREAD_TIMEOUT.toMillis(),
                TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(),
                Thread.ofPlatform().name("tls-handshake-", 0).daemon().factory());
        threads.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable action) {
        threads.execute(new Step(action, nanoTime.getAsLong()));
    }

    /** True if a new handshake would probably time out, and so only waste the time of those that can still succeed. */
    boolean isOverloaded() {
        return threads.getQueue().peek() instanceof Step oldest
                && nanoTime.getAsLong() - oldest.queuedNanos() > MAX_QUEUE_TIME.toNanos();
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
