package dev.mure.node;

import java.util.concurrent.Semaphore;

/**
 * Limits the data in each message of one direction of a stream. A message costs much the same whatever its size, but
 * each hop buffers a few. So a stream gets large messages only once it carries bulk data, and only if a permit is
 * available, which it holds until it is closed. Not thread-safe.
 */
public final class ChunkSize implements AutoCloseable {

    public static final int SMALL_BYTES = 32 << 10;
    /** Leaves room for headers, so that two messages fit into one chunk of Netty's allocator. */
    public static final int LARGE_BYTES = 255 << 10;
    private static final int BULK_BYTES = 512 << 10;
    /** Smaller messages do not count, so that shells and short queries leave the permits to others. */
    private static final int BULK_MESSAGE_BYTES = 8 << 10;

    private final Semaphore permits;
    private long bulkBytes;
    private boolean large;

    public ChunkSize(Semaphore permits) {
        this.permits = permits;
    }

    /** Returns the limit for the next message. */
    public int maxBytes() {
        return large ? LARGE_BYTES : SMALL_BYTES;
    }

    public void onMessage(int bytes) {
        if (!large && bytes >= BULK_MESSAGE_BYTES) {
            bulkBytes += bytes;
            large = bulkBytes >= BULK_BYTES && permits.tryAcquire();
        }
    }

    @Override
    public void close() {
        if (large) {
            large = false;
            permits.release();
        }
    }
}
