package dev.mure.cli.progress;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks how long waits have lasted. Slots wait briefly all the time, so only waits that persist are shown. */
public final class WaitTracker {

    private static final Duration DISPLAY_THRESHOLD = Duration.ofSeconds(3);

    private Map<String, Long> firstSeenNanos = Map.of();

    /** Records the current waits; all others have ended. */
    public void observe(List<Wait> waits, long nowNanos) {
        Map<String, Long> firstSeen = new HashMap<>();
        for (Wait wait : waits) {
            firstSeen.put(wait.id(), firstSeenNanos.getOrDefault(wait.id(), nowNanos));
        }
        firstSeenNanos = firstSeen;
    }

    public boolean hasLasted(Wait wait, long nowNanos) {
        return nowNanos - firstSeenNanos.getOrDefault(wait.id(), nowNanos) >= DISPLAY_THRESHOLD.toNanos();
    }
}
