package dev.mure.agent.images;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.node.RestartingLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes unused images once disk usage reaches a threshold: oldest first, one at a time, and only until usage is below
 * the threshold. Only the managers can determine which images revisions still need, so the candidates are sent with the
 * next heartbeat.
 */
public final class ImageCleanup implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ImageCleanup.class);

    private static final Duration POLL_INTERVAL = Duration.ofMinutes(1);
    /** Keeps the request far below the maximum message size. */
    private static final int MAX_CANDIDATES = 1_000;

    /** Reports disk usage. */
    @FunctionalInterface
    public interface Disk {

        /** Returns the usage in percent; 0 if unknown. */
        int percentFull() throws IOException;
    }

    private final int thresholdPercent;
    private final ImageStore images;
    private final Disk disk;
    private final AtomicReference<List<String>> candidates = new AtomicReference<>(List.of());
    private final SynchronousQueue<List<String>> responses = new SynchronousQueue<>();
    private final Thread thread =
            Thread.ofVirtual().name("image-cleanup").unstarted(new RestartingLoop(this::run, log::error));

    /**
     * Creates the cleanup without starting it.
     *
     * @param thresholdPercent disk usage at which images are removed; 0 for never
     */
    public ImageCleanup(int thresholdPercent, ImageStore images, Disk disk) {
        this.thresholdPercent = thresholdPercent;
        this.images = images;
        this.disk = disk;
    }

    /** Starts polling the disk usage. */
    public void start() {
        if (thresholdPercent > 0) {
            thread.start();
        }
    }

    /** Returns and clears the images whose use the managers are to check, so that each batch is sent only once. */
    public List<String> takeCandidates() {
        return candidates.getAndSet(List.of());
    }

    /** Receives the images that the managers report as unused. Does not block. */
    public void onUnusedImages(List<String> unused) {
        // Dropped if the thread is still busy with the previous response; it sends new candidates later.
        boolean _ = responses.offer(unused);
    }

    private void run() {
        try {
            while (true) {
                selectCandidates();
                List<String> unused = responses.poll(POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
                if (unused != null) {
                    remove(unused);
                    Thread.sleep(POLL_INTERVAL);
                }
            }
        } catch (InterruptedException e) {
            log.debug("Stopped removing unused images");
        }
    }

    /** Selects the candidates for the next heartbeat; none unless the disk is full. */
    void selectCandidates() {
        candidates.set(isFull() ? images.pulled().stream().limit(MAX_CANDIDATES).toList() : List.of());
    }

    /** Removes images in the given order until usage is below the threshold. */
    void remove(List<String> unused) throws InterruptedException {
        for (String image : unused) {
            if (!isFull()) {
                return;
            }
            try {
                if (images.remove(image)) {
                    log.info("Removed unused image {}: the disk is {} % full", image, thresholdPercent);
                }
            } catch (ContainerRuntimeException e) {
                log.warn("Can't remove image {}: {}", image, e.reason());
            }
        }
    }

    private boolean isFull() {
        try {
            return disk.percentFull() >= thresholdPercent;
        } catch (IOException e) {
            log.debug("Cannot determine disk usage", e);
            return false;
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
