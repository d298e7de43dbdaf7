package dev.mure.client;

import dev.mure.client.transport.ManagerRing;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.RetryBudget;
import io.grpc.Context;
import io.grpc.Contexts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The transports to the managers of one cluster. Closing the pool also cancels calls that are waiting to retry. */
final class ManagerPool implements Retries.Timer, AutoCloseable {

    private final ManagerRing<ManagerTransport> ring;
    private final CountDownLatch closed = new CountDownLatch(1);

    ManagerPool(List<? extends ManagerTransport> managers) {
        ring = new ManagerRing<>(managers);
    }

    int size() {
        return ring.size();
    }

    ManagerTransport preferred() {
        return ring.preferred();
    }

    Retries<ManagerTransport> newRetries(Duration timeout) {
        return new Retries<>(ring, RetryBudget.waitForReady(timeout), this);
    }

    /** Throws CANCELLED if the client is closed, the thread is interrupted or the gRPC context is cancelled. */
    @Override
    public void sleep(Duration delay) {
        try {
            if (closed.await(delay.toNanos(), TimeUnit.NANOSECONDS)) {
                throw Failures.closed();
            }
        } catch (InterruptedException e) {
            throw Failures.interrupted();
        }
        if (Context.current().isCancelled()) {
            throw Contexts.statusFromCancelled(Context.current()).asRuntimeException();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        ring.all().forEach(ManagerTransport::close);
    }
}
