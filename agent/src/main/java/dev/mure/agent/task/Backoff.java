package dev.mure.agent.task;

import dev.mure.node.Deadline;
import java.time.Duration;

/**
 * Exponential backoff for one series of failures, with a deadline for giving up. Immutable.
 *
 * @param giveUpAt the deadline for the engine to recover
 * @param retryAt the time of the next attempt
 */
record Backoff(SupervisionSettings settings, int failures, Deadline hope, Deadline pause) {

    /** Returns the initial state: no failures and no delay. */
    static Backoff none(SupervisionSettings settings) {
        Deadline now = Deadline.in(Duration.ZERO);
        return new Backoff(settings, 0, now, now);
    }

    boolean isFirst() {
        return failures == 0;
    }

    /** Returns the state after one more failure: the delay doubles, up to the maximum. */
    Backoff next() {
        long nanos = Math.min(settings.retryMin().toNanos() << Math.min(failures, 20), settings.retryMax().toNanos());
        return new Backoff(settings, failures + 1, isFirst() ? Deadline.in(settings.engineLimit()) : hope,
                Deadline.in(Duration.ofNanos(nanos)));
    }

    /** Returns true if the next attempt is due. */
    boolean isOver() {
        return pause.isOver();
    }

    /** Returns true if the engine has not recovered in time. */
    boolean lastsTooLong() {
        return !isFirst() && hope.isOver();
    }

    /** Sleeps until the next attempt is due. */
    void sleep() throws InterruptedException {
        if (!pause.isOver()) {
            Thread.sleep(pause.left());
        }
    }
}
