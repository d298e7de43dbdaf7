package dev.mure.agent.images.pushed;

import dev.mure.agent.runtime.ContainerRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the store with the images that the node needs: fetches the copies that it must keep, one at a time, and
 * collects garbage.
 */
final class CopyReconciler {

    private static final Logger log = LoggerFactory.getLogger(CopyReconciler.class);

    /** The key in {@link #loggedProblems} for a failed garbage collection. */
    private static final String COLLECTION = "collection";

    private final BlobStore store;
    private final BlobFetcher fetcher;
    private final ImageCollector collector;
    private final FetchFailures failures;
    private final Supplier<Optional<Set<String>>> kept;
    private final Supplier<Set<String>> usedByTasks;
    private final Semaphore wakeUps = new Semaphore(0);
    /** The last logged problem per image, so that retries do not fill the log. */
    private final Map<String, String> loggedProblems = new HashMap<>();

    /**
     * @param kept the images of which the node must store a copy; empty while the session has not listed them
     * @param usedByTasks the images of the node's tasks
     */
    CopyReconciler(BlobStore store, BlobFetcher fetcher, ImageCollector collector, FetchFailures failures,
            Supplier<Optional<Set<String>>> kept, Supplier<Set<String>> usedByTasks) {
        this.store = store;
        this.fetcher = fetcher;
        this.collector = collector;
        this.failures = failures;
        this.kept = kept;
        this.usedByTasks = usedByTasks;
    }

    /** Reconciles at the interval and after each {@link #wake}, until the thread is interrupted. */
    void run(Duration interval) {
        try {
            while (true) {
                reconcile();
                boolean _ = wakeUps.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS);
                wakeUps.drainPermits();
            }
        } catch (InterruptedException e) {
            log.debug("Stopped reconciling the copies of images");
        }
    }

    void wake() {
        wakeUps.release();
    }

    /** Fetches first, because a new copy may share layers with one that is no longer needed. */
    private void reconcile() throws InterruptedException {
        Set<String> copies = kept.get().orElse(Set.of());
        loggedProblems.keySet().removeIf(key -> !key.equals(COLLECTION) && !copies.contains(key));
        for (String image : copies) {
            fetchCopy(image);
        }
        collectGarbage();
    }

    private void fetchCopy(String image) throws InterruptedException {
        try {
            fetcher.fetch(image, () -> {});
            failures.onSuccess(image);
            loggedProblems.remove(image);
        } catch (IOException e) {
            boolean queued = e instanceof TransferException transfer && transfer.isBusy();
            if (!queued) {
                failures.onFailure(image);
            }
            logOnce(image, "Can't fetch a copy of pushed image " + image + "; retrying: " + e.getMessage());
        }
    }

    private void collectGarbage() throws InterruptedException {
        Set<String> needed = new HashSet<>(usedByTasks.get());
        store.refresh();
        Optional<Set<String>> copies = kept.get();
        if (copies.isEmpty() && !store.completeImages().isEmpty()) {
            return; // A missing list never releases a copy. Managers omit it only for a node that has none.
        }
        copies.ifPresent(needed::addAll);
        try {
            collector.collectBlobs(needed);
            collector.collectLoadedImages(needed);
            loggedProblems.remove(COLLECTION);
        } catch (IOException | ContainerRuntimeException e) {
            logOnce(COLLECTION, "Can't remove unneeded pushed images; retrying: " + e.getMessage());
        }
    }

    private void logOnce(String key, String problem) {
        if (!problem.equals(loggedProblems.put(key, problem))) {
            log.warn("{}", problem);
        }
    }
}
