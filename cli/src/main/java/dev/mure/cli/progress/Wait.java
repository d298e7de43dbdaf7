package dev.mure.cli.progress;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.Explanation;
import dev.mure.v1.RolloutWait;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A condition that a command waits for.
 *
 * @param id the same for as long as the wait lasts, whatever becomes known about it
 * @param key the text without its countdown, which changes only if there is something new to print
 * @param line the text to show now
 */
public record Wait(String id, String key, String line) {

    private static final String OMITTED = "omitted";
    private static final Pattern DURATION = Pattern.compile("\\b([0-9.]+(h|ms|m|s))+\\b");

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
            waits.add(key.isEmpty() ? ofOlderText(detail) : new Wait(key, key, detail));
        }
        return waits;
    }

    /** Returns the wait for a text of an older manager, which does not say where its countdowns are. */
    public static Wait ofOlderText(String line) {
        String key = DURATION.matcher(line).replaceAll("");
        return new Wait(key, key, line.replace('\n', ' '));
    }

    /** Returns this wait as a part of a longer line. */
    public Wait prefixed(String prefix) {
        return new Wait(prefix + id, prefix + key, prefix + line);
    }
}
