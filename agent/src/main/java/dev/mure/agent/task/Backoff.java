package dev.mure.agent.task;

import dev.mure.node.Deadline;
import dev.mure.node.ExponentialBackoff;
import java.time.Duration;

/**
 * Exponential backoff for one series of failures, with a deadline for giving up. Immutable.
 *
 * @param giveUpAt the deadline for the engine to recover
 * @param retryAt the time of the next attempt
 */
record Backoff(SupervisionSettings settings, int failures, Deadline giveUpAt, Deadline retryAt) {

    /** Returns the initial state: no failures and no delay. */
    static Backoff none(SupervisionSettings settings) {
        Deadline now = Deadline.after(Duration.ZERO);
        return new Backoff(settings, 0, now, now);
    }

    boolean hasNoFailures() {
        return failures == 0;
    }

    /** Returns the state after one more failure: the delay doubles, up to the maximum. */
    Backoff next() {
        Duration delay = new ExponentialBackoff(settings.minRetryDelay(), settings.maxRetryDelay()).delay(failures);
        return new Backoff(settings, failures + 1,
                hasNoFailures() ? Deadline.after(settings.engineTimeout()) : giveUpAt, Deadline.after(delay));
    }

    /** Returns true if the next attempt is due. */
    boolean isRetryDue() {
        return retryAt.isExpired();
    }

    /** Returns true if the engine has not recovered in time. */
    boolean isExhausted() {
        return !hasNoFailures() && giveUpAt.isExpired();
    }

    /** Sleeps until the next attempt is due. */
    void sleep() throws InterruptedException {
        if (!retryAt.isExpired()) {
            Thread.sleep(retryAt.remaining());
        }
    }
}
