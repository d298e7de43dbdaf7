package dev.mure.agent.images;

import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.ContainerRuntimeException;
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

    private static final Duration PERIOD = Duration.ofMinutes(1);
    /** Keeps the request far below the maximum message size. */
    private static final int MAX_ASKED = 1_000;

    /** Reports disk usage. */
    @FunctionalInterface
    public interface Disk {

        /** Returns the usage in percent; 0 if unknown. */
        int percentFull() throws IOException;
    }

    private final int limit;
    private final ImageStore images;
    private final Disk disk;
    private final AtomicReference<List<String>> asking = new AtomicReference<>(List.of());
    private final SynchronousQueue<List<String>> spare = new SynchronousQueue<>();
    private final Thread thread = Thread.ofVirtual().name("image-cleanup").unstarted(this::run);

    /**
     * Creates the cleanup without starting it.
     *
     * @param thresholdPercent disk usage at which images are removed; 0 for never
     */
    public ImageCleanup(int limit, ImageStore images, Disk disk) {
        this.limit = limit;
        this.images = images;
        this.disk = disk;
    }

    /** Starts polling the disk usage. */
    public void start() {
        if (limit > 0) {
            thread.start();
        }
    }

    /** Returns and clears the images whose use the managers are to check, so that each batch is sent only once. */
    public List<String> asking() {
        return asking.getAndSet(List.of());
    }

    /** Receives the images that the managers report as unused. Does not block. */
    public void spare(List<String> unneeded) {
        // Dropped if the thread is still busy with the previous response; it sends new candidates later.
        boolean _ = spare.offer(unneeded);
    }

    private void run() {
        try {
            while (true) {
                look();
                List<String> unneeded = spare.poll(PERIOD.toNanos(), TimeUnit.NANOSECONDS);
                if (unneeded != null) {
                    remove(unneeded);
                    Thread.sleep(PERIOD);
                }
            }
        } catch (InterruptedException e) {
            log.debug("Ended");
        }
    }

    /** Selects the candidates for the next heartbeat; none unless the disk is full. */
    void look() {
        asking.set(isFull() ? images.pulled().stream().limit(MAX_ASKED).toList() : List.of());
    }

    /** Removes images in the given order until usage is below the threshold. */
    void remove(List<String> unneeded) throws InterruptedException {
        for (String image : unneeded) {
            if (!isFull()) {
                return;
            }
            try {
                if (images.remove(image)) {
                    log.info("Removed image {}: nobody needs it, and the disk is {} % full", image, limit);
                }
            } catch (ContainerRuntimeException e) {
                log.warn("Can't remove image {}: {}", image, e.reason());
            }
        }
    }

    private boolean isFull() {
        try {
            return disk.percentFull() >= limit;
        } catch (IOException e) {
            log.debug("Can't tell how full the disk is", e);
            return false;
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
