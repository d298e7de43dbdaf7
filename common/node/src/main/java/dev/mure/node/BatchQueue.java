package dev.mure.node;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Hands items from one thread to another in batches. A batch is ready when it is full, or when an interval has passed
 * since the previous one, so an item that follows a pause is not delayed.
 *
 * @param <T> type of the items
 */
public final class BatchQueue<T> {

    private final int batchBytes;
    private final Duration interval;
    private Deadline nextBatch = Deadline.after(Duration.ZERO);
    private List<T> items = new ArrayList<>();
    private long bytes;
    private boolean closed;

    public BatchQueue(int batchBytes, Duration interval) {
        this.batchBytes = batchBytes;
        this.interval = interval;
    }

    /** Adds an item without blocking. Returns false if the batch is now full, and the producer should pause. */
    public synchronized boolean add(T item, int itemBytes) {
        items.add(item);
        bytes += itemBytes;
        if (items.size() == 1 || isFull()) {
            notifyAll();
        }
        return !isFull();
    }

    /** Blocks until a full batch has been taken. */
    public synchronized void awaitCapacity() throws InterruptedException {
        while (isFull()) {
            wait();
        }
    }

    /** Signals that no more items will be added. */
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    /** Waits for the next batch; empty after the last one. */
    public synchronized Optional<List<T>> take() throws InterruptedException {
        while (items.isEmpty() && !closed) {
            wait();
        }
        while (!closed && !isFull() && !nextBatch.isExpired()) {
            TimeUnit.NANOSECONDS.timedWait(this, nextBatch.remaining().toNanos());
        }
        List<T> batch = items;
        items = new ArrayList<>();
        bytes = 0;
        nextBatch = Deadline.after(interval);
        notifyAll();
        return batch.isEmpty() ? Optional.empty() : Optional.of(batch);
    }

    /** Waits for an item or for the end, and returns false after the timeout. */
    public synchronized boolean await(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        while (items.isEmpty() && !closed) {
            if (deadline.isExpired()) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, deadline.remaining().toNanos());
        }
        return true;
    }

    public synchronized boolean isFull() {
        return bytes >= batchBytes;
    }
}
