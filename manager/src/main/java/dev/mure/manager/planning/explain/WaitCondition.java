package dev.mure.manager.planning.explain;

import dev.mure.spec.TimeText;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;

/**
 * One thing that a rollout waits for.
 *
 * @param words what holds as long as it waits
 * @param untilMillis state time at which it ends; 0 if nobody knows
 * @param line the same for people who read it at once: with the time that is left
 */
record WaitCondition(Gate gate, String words, long untilMillis, String line) {

    /** Without a known end. */
    WaitCondition(Gate gate, String words) {
        this(gate, words, 0, words);
    }

    /** For example {@code monitor: 4s left}. */
    static WaitCondition until(Gate gate, String words, long untilMillis, long nowMillis) {
        return new WaitCondition(gate, words, untilMillis, words + ": " + TimeText.left(untilMillis - nowMillis) + " left");
    }

    /** With more words at the end of its line. */
    WaitCondition and(String more) {
        return new WaitCondition(gate, words, untilMillis, line + more);
    }

    /** As said of a slot. */
    WaitCondition of(String slot) {
        return new WaitCondition(gate, slot + ' ' + words, untilMillis, slot + ' ' + line);
    }

    RolloutWait.Builder data() {
        return RolloutWait.newBuilder().setGate(gate).setWords(words).setUntilClockMillis(untilMillis);
    }
}
