package dev.mure.cli.progress;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the reasons why a rollout is waiting. Slots wait briefly all the time, so only reasons that persist are shown.
 */
final class WaitReasonTracker {
    private static final Duration DISPLAY_THRESHOLD = Duration.ofSeconds(2);
    private static final int MAX_LINES = 5;

    private List<WaitReason> reasons = List.of();
    private long latestNanos;
    /** Time at which each reason was first seen, keyed by its message without the countdown. */
    private Map<String, Long> firstSeenNanos = Map.of();

    /** Replaces the current reasons with those from a manager's latest update. */
    void observe(List<String> lines, long nowNanos) {
        List<WaitReason> next = new ArrayList<>();
        Map<String, Long> firstSeen = new HashMap<>();
        for (String line : lines) {
            WaitReason reason = WaitReason.of(line);
            next.add(reason);
            firstSeen.put(reason.withoutCountdown(), firstSeenNanos.getOrDefault(reason.withoutCountdown(), nowNanos));
        }
        reasons = next;
        firstSeenNanos = firstSeen;
        latestNanos = nowNanos;
    }

    /**
     * Returns the reasons that have persisted, with updated countdowns. If there are too many, the last line gives the
     * number omitted.
     */
    List<String> lines(long nowNanos) {
        List<String> lines = new ArrayList<>();
        for (WaitReason reason : reasons) {
            if (nowNanos - firstSeenNanos.getOrDefault(reason.withoutCountdown(), nowNanos) >= DISPLAY_THRESHOLD
                    .toNanos()) {
                lines.add(reason.after(Duration.ofNanos(nowNanos - latestNanos)));
            }
        }
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> truncated = new ArrayList<>(lines.subList(0, MAX_LINES));
        truncated.add("and " + (lines.size() - MAX_LINES) + " more");
        return truncated;
    }
}
