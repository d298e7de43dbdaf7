package dev.mure.manager.replication.raft;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Confirms linearizable reads one round at a time, so that any number of them cost one exchange. A read never shares a
 * round that has begun, because that round's index may lack a write that was acknowledged since. Thread-safe.
 */
public final class ReadRounds {

    private final String threadName;
    private final Callable<Long> confirmation;
    private @Nullable CompletableFuture<Long> nextRound;
    private boolean running;

    /** @param confirmation returns the read index, and ends within a limited time */
    public ReadRounds(String threadName, Callable<Long> confirmation) {
        this.threadName = threadName;
        this.confirmation = confirmation;
    }

    /** Returns the result of the next round that begins. It is shared, so it must not be cancelled. */
    public synchronized Future<Long> join() {
        if (nextRound == null) {
            nextRound = new CompletableFuture<>();
        }
        if (!running) {
            running = true;
            Thread.ofVirtual().name(threadName).start(this::runRounds);
        }
        return nextRound;
    }

    private void runRounds() {
        for (Optional<CompletableFuture<Long>> round = takeRound(); round.isPresent(); round = takeRound()) {
            try {
                round.get().complete(confirmation.call());
            } catch (Exception e) {
                round.get().completeExceptionally(e);
            }
        }
    }

    private synchronized Optional<CompletableFuture<Long>> takeRound() {
        Optional<CompletableFuture<Long>> round = Optional.ofNullable(nextRound);
        nextRound = null;
        running = round.isPresent();
        return round;
    }
}
