package dev.mure.client;

import io.grpc.Context;
import io.grpc.Contexts;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The managers of one cluster, and the one that answered last: it is asked first. */
final class Managers implements AutoCloseable {

    private final List<Manager> all;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Manager preferred;

    Managers(List<? extends Manager> all) {
        if (all.isEmpty()) {
            throw new IllegalArgumentException("managers: none (expected: at least one)");
        }
        this.all = List.copyOf(all);
        preferred = all.get(0);
    }

    int count() {
        return all.size();
    }

    Manager preferred() {
        return preferred;
    }

    void prefer(Manager manager) {
        preferred = manager;
    }

    Manager after(Manager manager) {
        return all.get((all.indexOf(manager) + 1) % all.size());
    }

    /** CANCELLED as soon as nobody wants an answer any more. */
    void pause(long millis) {
        try {
            if (closed.await(millis, TimeUnit.MILLISECONDS)) {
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
        all.forEach(Manager::close);
    }
}
