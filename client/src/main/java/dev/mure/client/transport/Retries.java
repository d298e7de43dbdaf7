package dev.mure.client.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The retry policy of all clients, and its state for one call or stream. Not thread-safe.
 *
 * <ul>
 * <li>Managers are tried round-robin, starting at the one that responded last.
 * <li>Every {@link FailureKind} but PERMANENT is retried, until the {@link RetryBudget} is used up.
 * <li>After each round there is a backoff that doubles from 50 to 500 ms.
 * <li>An attempt times out after 4 s. That doubles with each timeout up to 32 s, because the manager may be waiting for
 * a slow registry. A single manager gets 32 s from the start.
 * <li>A stream that breaks after {@link #onMessage} resumes at the next manager with a fresh budget.
 * </ul>
 *
 * @param <M> the address of a manager, or a connection to it
 */
public final class Retries<M> {
    private static final long MIN_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final long MAX_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(32);
    private static final long MIN_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The monotonic clock of the retries. */
    public interface Timer {
        default long nanoTime() {
            return System.nanoTime();
        }

        /** Waits between two attempts, possibly for no time. May throw to cancel the call. */
        void sleep(Duration delay);
    }

    private final ManagerRing<M> managers;
    private final Timer timer;
    private RetryBudget budget;
    private int index;
    private long start;
    private int failures;
    private long attemptNanos;
    private long backoffNanos;
    /** The longest limit that a failure of the current round allows. */
    private long roundLimitNanos;
    private boolean streaming;

    public Retries(ManagerRing<M> managers, RetryBudget budget, Timer timer) {
        this.managers = managers;
        this.budget = budget;
        this.timer = timer;
        index = managers.preferredIndex();
        reset();
    }

    /** Returns the manager for the current attempt. */
    public M manager() {
        return managers.all().get(index);
    }

    ManagerRing<M> managers() {
        return managers;
    }

    int index() {
        return index;
    }

    /** Returns the timeout of the current attempt, which is always positive. */
    public Duration attemptTimeout() {
        long remaining = remainingNanos();
        long timeout = attemptNanos;
        if (failures < managers.size() - 1) {
            // Leave time for the managers that have not been tried yet.
            timeout = Math.max(MIN_ATTEMPT_NANOS, Math.min(timeout, remaining / 2));
        }
        return Duration.ofNanos(Math.max(1, Math.min(timeout + nanos(budget.processingTime()), remaining)));
    }

    /** Records that the call succeeded, so that the next call starts at the same manager. */
    public void onSuccess() {
        managers.prefer(index);
    }

    /** Records that a stream has delivered a message. */
    public void onMessage() {
        streaming = true;
    }

    /**
     * Records a failed attempt, moves to the next manager and waits for the backoff.
     *
     * @return true to retry, false to give up
     */
    public boolean shouldRetry(FailureKind failure) {
        if (failure == FailureKind.PERMANENT) {
            return false;
        }
        if (streaming) {
            // The pause keeps streams that break immediately from causing a busy loop.
            timer.sleep(Duration.ofNanos(MIN_BACKOFF_NANOS));
            restartAtNextManager();
            return true;
        }
        index = managers.skip(index);
        if (failure == FailureKind.TIMEOUT) {
            attemptNanos = Math.min(2 * attemptNanos, MAX_ATTEMPT_NANOS);
        }
        roundLimitNanos = Math.max(roundLimitNanos, nanos(limitFor(failure)));
        long delay = 0;
        if (++failures % managers.size() == 0) {
            if (timer.nanoTime() - start >= roundLimitNanos) {
                return false;
            }
            roundLimitNanos = 0;
            delay = Math.max(0, Math.min(backoffNanos, remainingNanos()));
            backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
        }
        timer.sleep(Duration.ofNanos(delay));
        return remainingNanos() > 0;
    }

    /** Moves to another manager with a fresh budget: the preferred one, or else the next. */
    public void restartAtNextManager() {
        managers.skip(index);
        index = managers.preferredIndex();
        reset();
    }

    /** Replaces the budget, for a stream that is worth a longer wait once it is established. */
    public void setBudget(RetryBudget budget) {
        this.budget = budget;
    }

    private Duration limitFor(FailureKind failure) {
        if (failure == FailureKind.UNREACHABLE) {
            return budget.unreachableTimeout();
        }
        return failure == FailureKind.OUT_OF_SERVICE ? budget.outOfServiceTimeout() : budget.timeout();
    }

    private void reset() {
        start = timer.nanoTime();
        failures = 0;
        attemptNanos = managers.size() == 1 ? MAX_ATTEMPT_NANOS : MIN_ATTEMPT_NANOS;
        backoffNanos = MIN_BACKOFF_NANOS;
        roundLimitNanos = 0;
        streaming = false;
    }

    private long remainingNanos() {
        return nanos(budget.timeout()) - (timer.nanoTime() - start);
    }

    /** Unlike {@link Duration#toNanos}, saturates instead of overflowing. */
    private static long nanos(Duration duration) {
        return TimeUnit.NANOSECONDS.convert(duration);
    }
}
