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
    private static final Duration WORTH_TELLING = Duration.ofSeconds(2);
    private static final int MAX_LINES = 5;

    private List<WaitReason> reasons = List.of();
    private long newestNanos;
    /** Time at which each reason was first seen, keyed by its message without the countdown. */
    private Map<String, Long> sinceNanos = Map.of();

    /** Replaces the current reasons with those from a manager's latest update. */
    void observe(List<String> lines, long nowNanos) {
        List<WaitReason> next = new ArrayList<>();
        Map<String, Long> since = new HashMap<>();
        for (String line : lines) {
            WaitReason reason = WaitReason.of(line);
            next.add(reason);
            since.put(reason.subject(), sinceNanos.getOrDefault(reason.subject(), nowNanos));
        }
        reasons = next;
        sinceNanos = since;
        newestNanos = nowNanos;
    }

    /**
     * Returns the reasons that have persisted, with updated countdowns. If there are too many, the last line gives the
     * number omitted.
     */
    List<String> lines(long nowNanos) {
        List<String> lines = new ArrayList<>();
        for (WaitReason reason : reasons) {
            if (nowNanos - sinceNanos.getOrDefault(reason.subject(), nowNanos) >= WORTH_TELLING.toNanos()) {
                lines.add(reason.after(Duration.ofNanos(nowNanos - newestNanos)));
            }
        }
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> first = new ArrayList<>(lines.subList(0, MAX_LINES));
        first.add("and " + (lines.size() - MAX_LINES) + " more");
        return first;
    }
}
