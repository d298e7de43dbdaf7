package dev.mure.cli.progress;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.Explanation;
import dev.mure.v1.RolloutWait;
import java.util.ArrayList;
import java.util.List;

/**
 * A condition that a command waits for.
 *
 * @param id the same for as long as the wait lasts, whatever becomes known about it
 * @param key the text without its countdown, which changes only if there is something new to print
 * @param line the text to show now
 */
public record Wait(String id, String key, String line) {

    private static final String OMITTED = "omitted";

    /** @param clockMillis the current state time */
    public static Wait of(RolloutWait wait, long clockMillis) {
        return of(wait, wait.getUntilClockMillis() == 0
                ? wait.getWords()
                : wait.getWords() + ": " + GoDuration.formatRemaining(wait.getUntilClockMillis() - clockMillis)
                        + " left"
                        + wait.getSuffix());
    }

    /** @param line the manager's text for the wait */
    public static Wait of(RolloutWait wait, String line) {
        return new Wait(wait.getSlot() + " " + wait.getGate(), wait.getWords() + wait.getSuffix(),
                line.replace('\n', ' '));
    }

    /** Returns the wait for a text without a countdown. */
    public static Wait of(String line) {
        return new Wait(line, line, line.replace('\n', ' '));
    }

    /** Returns the line that ends a shortened list. */
    static Wait ofOmitted(int count) {
        return new Wait(OMITTED, "and " + count + " more", "and " + count + " more");
    }

    boolean standsForOmitted() {
        return id.equals(OMITTED);
    }

    public static List<Wait> ofDetails(Explanation explanation) {
        List<Wait> waits = new ArrayList<>();
        for (String detail : explanation.getDetailsList()) {
            String key = waits.size() < explanation.getDetailKeysCount() ? explanation.getDetailKeys(waits.size()) : "";
            waits.add(key.isEmpty() ? of(detail) : new Wait(key, key, detail));
        }
        return waits;
    }

    /** Returns this wait as a part of a longer line. */
    public Wait prefixed(String prefix) {
        return new Wait(prefix + id, prefix + key, prefix + line);
    }
}
