package dev.mure.node;

import java.time.Duration;

/**
 * Enlarges the young generation of a busy process. The launcher starts it small to save memory, and the serial
 * collector resizes it only in a full collection, which would otherwise not run until the heap is exhausted.
 */
public final class HeapGrowth {

    private static final String THRESHOLD_PROPERTY = "mure.busyHeapMegabytes";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

    private HeapGrowth() {}

    /**
     * Runs a single full collection once the heap has grown to the size that the launcher specifies. The pause is
     * short, because the heap is still small then.
     */
    public static void start() {
        Long megabytes = Long.getLong(THRESHOLD_PROPERTY);
        if (megabytes != null) {
            Thread.ofVirtual().name("heap-growth").start(() -> collectAt(megabytes << 20));
        }
    }

    private static void collectAt(long heapBytes) {
        try {
            while (Runtime.getRuntime().totalMemory() < heapBytes) {
                Thread.sleep(POLL_INTERVAL);
            }
            System.gc();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
