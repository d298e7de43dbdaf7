package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.client.MureClient;
import dev.mure.lab.ClusterHarness;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Creates services with zero replicas in a loop while a test injects faults, and records which writes were
 * acknowledged.
 */
public final class AcknowledgedWrites implements AutoCloseable {

    private static final long WRITE_INTERVAL_NANOS = 20_000_000;

    private final MureClient control;
    private final String prefix;
    private final List<String> acknowledged = new CopyOnWriteArrayList<>();
    private final Thread writer;
    private volatile boolean stopped;
    private volatile @Nullable Throwable failure;

    private AcknowledgedWrites(MureClient control, String prefix) {
        this.control = control;
        this.prefix = prefix;
        this.writer = Thread.ofVirtual().name("writes-" + prefix).start(this::writeLoop);
    }

    public static AcknowledgedWrites start(ClusterHarness cluster, String prefix) {
        return new AcknowledgedWrites(cluster.control(), prefix);
    }

    private void writeLoop() {
        try {
            for (int i = 1; !stopped; i++) {
                String name = prefix + "-" + i;
                control.create(Specs.service(name, "redis:3.0.6", 0));
                acknowledged.add(name);
                LockSupport.parkNanos(WRITE_INTERVAL_NANOS);
            }
        } catch (Throwable e) {
            failure = e;
        }
    }

    public void awaitCount(int count) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> acknowledged.size() >= count);
    }

    /** Stops writing, asserts that each acknowledged service exists exactly once, and removes the services. */
    public void assertNoneLost() {
        close();
        assertThat(failure).as("failure of the writer").isNull();
        assertThat(acknowledged).isNotEmpty();
        List<String> existing = control.services().stream().map(service -> service.getSpec().getName())
                .filter(name -> name.startsWith(prefix + "-")).toList();
        assertThat(existing).containsExactlyInAnyOrderElementsOf(acknowledged);
        existing.forEach(control::remove);
    }

    @Override
    public void close() {
        stopped = true;
        try {
            writer.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
