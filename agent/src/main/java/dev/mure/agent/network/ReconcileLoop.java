package dev.mure.agent.network;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a reconciler on a dedicated thread: on request, periodically, and after a short delay following a failure. */
final class ReconcileLoop implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ReconcileLoop.class);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** Fewer failures in a row may be a race with the engine or with a reload of the firewall. */
    private static final int LASTING_FAILURES = 10;

    /** One reconciliation pass. */
    @FunctionalInterface
    interface Reconciler {
        void run() throws IOException, InterruptedException;
    }

    private final Reconciler reconciler;
    private final Supplier<Duration> resyncInterval;
    private final Thread thread;
    private List<CompletableFuture<Void>> waiters = new ArrayList<>();
    private boolean triggered;
    private volatile String lastError = "";
    private int failures;
    private volatile Optional<String> lastingError = Optional.empty();

    private ReconcileLoop(String name, Supplier<Duration> resyncInterval, Reconciler reconciler) {
        this.reconciler = reconciler;
        this.resyncInterval = resyncInterval;
        this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
    }

    static ReconcileLoop start(String name, Duration resyncInterval, Reconciler reconciler) {
        return start(name, () -> resyncInterval, reconciler);
    }

    /** @param resyncInterval queried after each pass */
    static ReconcileLoop start(String name, Supplier<Duration> resyncInterval, Reconciler reconciler) {
        ReconcileLoop loop = new ReconcileLoop(name, resyncInterval, reconciler);
        loop.thread.start();
        return loop;
    }

    /** Triggers a pass. The future completes when a pass that started after this call has succeeded. */
    synchronized CompletableFuture<Void> nextPass() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiters.add(done);
        trigger();
        return done;
    }

    /** Triggers a pass without waiting for it. */
    synchronized void trigger() {
        triggered = true;
        notifyAll();
    }

    /** Returns the one-line error of the last pass; empty if that pass succeeded. */
    String lastError() {
        return lastError;
    }

    /** Returns the error of passes that keep failing. It stays the same until one succeeds. */
    Optional<String> lastingError() {
        return lastingError;
    }

    private void run() {
        try {
            Duration delay = resyncInterval.get();
            while (true) {
                List<CompletableFuture<Void>> batch = awaitTrigger(delay);
                String error = runPass();
                if (error.isEmpty()) {
                    batch.forEach(done -> done.complete(null));
                } else {
                    requeue(batch);
                }
                delay = error.isEmpty() ? resyncInterval.get() : RETRY_DELAY;
                recordResult(error);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped the loop {}", thread.getName());
        }
    }

    private synchronized List<CompletableFuture<Void>> awaitTrigger(Duration delay) throws InterruptedException {
        Deadline deadline = Deadline.after(delay);
        while (!triggered && !deadline.isExpired()) {
            wait(Math.max(1, deadline.remaining().toMillis()));
        }
        triggered = false;
        List<CompletableFuture<Void>> batch = waiters;
        waiters = new ArrayList<>();
        return batch;
    }

    private synchronized void requeue(List<CompletableFuture<Void>> batch) {
        waiters.addAll(batch);
    }

    private String runPass() throws InterruptedException {
        try {
            reconciler.run();
            return "";
        } catch (IOException e) {
            log.debug("Failed", e);
            return String.valueOf(e.getMessage());
        } catch (RuntimeException e) {
            log.error("Internal error in network reconciliation", e);
            return e.toString();
        }
    }

    private void recordResult(String error) {
        failures = error.isEmpty() ? 0 : Math.min(failures + 1, LASTING_FAILURES);
        lastingError = failures < LASTING_FAILURES ? Optional.empty() : lastingError.or(() -> Optional.of(error));
        if (!error.equals(lastError)) {
            if (error.isEmpty()) {
                log.info("Network reconciliation recovered");
            } else {
                log.warn("Network reconciliation failed: {}", error);
            }
            lastError = error;
        }
    }

    /** Interrupts a pass in progress and waits for it to stop, unless the caller is interrupted. */
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(Duration.ofSeconds(10));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
