package dev.mure.node;

import java.time.Duration;

/** A delay that doubles up to a maximum. Pure: a caller that needs jitter adds it. */
public record ExponentialBackoff(Duration initial, Duration max) {

    /** Returns the initial delay, doubled this many times, but at most the maximum. */
    public Duration delay(int doublings) {
        Duration delay = initial;
        for (int i = 0; i < doublings && delay.isPositive() && delay.compareTo(max) < 0; i++) {
            delay = delay.plus(delay);
        }
        return delay.compareTo(max) < 0 ? delay : max;
    }
}
