package dev.mure.it.bench;

import dev.mure.it.Specs;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.RequestId;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Writes sequentially through one manager and records the longest time between two acknowledgements. */
final class WriteGapProbe implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final ManagerNode manager;
    private final String prefix;
    private final Thread writer;
    private volatile boolean stopped;
    private int written;
    private long lastAckNanos = System.nanoTime();
    private long longestGapNanos;
    private @Nullable Throwable failure;

    private WriteGapProbe(ManagerNode manager, String prefix) {
        this.manager = manager;
        this.prefix = prefix;
        this.writer = Thread.ofVirtual().name("writes").unstarted(this::writeLoop);
    }

    static WriteGapProbe start(ManagerNode manager, String prefix) {
        WriteGapProbe probe = new WriteGapProbe(manager, prefix);
        probe.writer.start();
        return probe;
    }

    private void writeLoop() {
        try {
            for (int i = 1; !stopped; i++) {
                // No retry: a graceful leadership transfer must not fail any request.
                var _ = manager.api().call("CreateService", request(prefix + "-" + i),
                        CreateServiceResponse.parser(), TIMEOUT);
                onAcknowledged();
            }
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
    }

    private static CreateServiceRequest request(String name) {
        return CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId(name))
                .setSpec(Specs.service(name, "redis:3.0.6", 0))
                .build();
    }

    private synchronized void onAcknowledged() {
        long now = System.nanoTime();
        if (written > 0) {
            longestGapNanos = Math.max(longestGapNanos, now - lastAckNanos);
        }
        lastAckNanos = now;
        written++;
        notifyAll();
    }

    private synchronized void fail(Throwable e) {
        failure = e;
        notifyAll();
    }

    /** Waits until {@code count} more writes are acknowledged. */
    synchronized void awaitWrites(int count) throws InterruptedException {
        int target = written + count;
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (written < target) {
            if (failure != null || System.nanoTime() > deadline) {
                throw new IllegalStateException("after " + written + " writes no more were acknowledged", failure);
            }
            wait(100);
        }
    }

    synchronized Duration longestGap() {
        return Duration.ofNanos(longestGapNanos);
    }

    @Override
    public void close() {
        stopped = true;
        try {
            writer.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
