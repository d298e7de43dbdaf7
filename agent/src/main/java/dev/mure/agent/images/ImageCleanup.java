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
 * Removes images once the disk is so full, the oldest first, one at a time and no more than it takes. Which of them revisions still need
 * only the managers know: they are asked with the next heartbeat.
 */
public final class ImageCleanup implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ImageCleanup.class);

    private static final Duration PERIOD = Duration.ofMinutes(1);
    /** Far below the limit of a message. */
    private static final int MAX_ASKED = 1_000;

    /** How full the disk is. */
    @FunctionalInterface
    public interface Disk {

        /** In percent; 0 if it can't be told. */
        int percentFull() throws IOException;
    }

    private final int limit;
    private final ImageStore images;
    private final Disk disk;
    private final AtomicReference<List<String>> asking = new AtomicReference<>(List.of());
    private final SynchronousQueue<List<String>> spare = new SynchronousQueue<>();
    private final Thread thread = Thread.ofVirtual().name("image-cleanup").unstarted(this::run);

    /**
     * Does nothing yet.
     *
     * @param limit in percent; 0 = never
     */
    public ImageCleanup(int limit, ImageStore images, Disk disk) {
        this.limit = limit;
        this.images = images;
        this.disk = disk;
    }

    /** Looks at the disk again and again. */
    public void start() {
        if (limit > 0) {
            thread.start();
        }
    }

    /** The images of which the managers are to say who needs them; each time they are asked only once. */
    public List<String> asking() {
        return asking.getAndSet(List.of());
    }

    /** The managers say that nobody needs these. Does not block. */
    public void spare(List<String> unneeded) {
        // Who is busy with the last answer asks again.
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

    /** Finds out whether there is something to ask. */
    void look() {
        asking.set(isFull() ? images.pulled().stream().limit(MAX_ASKED).toList() : List.of());
    }

    /** Removes as many of these as it takes. */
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
