package dev.mure.manager.api.common;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Makes the requests for one kind of expensive response take turns. Virtual threads are not preempted, so thousands of
 * such requests would otherwise delay every other request, and the agents' heartbeats, until all of them are built.
 */
public final class BuildQueue {

    private final Semaphore turns;

    /** Creates a queue for responses that need only a processor. */
    public BuildQueue() {
        this(Runtime.getRuntime().availableProcessors());
    }

    public BuildQueue(int concurrency) {
        turns = new Semaphore(concurrency, true);
    }

    /** Waits for a turn, and builds a response in it. */
    public <T> T inTurn(Supplier<T> builder) throws InterruptedException {
        enter();
        try {
            return builder.get();
        } finally {
            leave();
        }
    }

    /** Waits for a turn, which the caller ends with {@link #leave}. */
    @SuppressWarnings("ThreadPriorityCheck") // For a virtual thread, yielding is more than a hint.
    public void enter() throws InterruptedException {
        turns.acquire();
        // The requests that are ready to run then queue here, instead of in the scheduler.
        Thread.yield();
    }

    public void leave() {
        turns.release();
    }
}
