package dev.mure.manager.planning.explain;

import dev.mure.spec.TimeText;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;

/**
 * A condition that a rollout waits for.
 *
 * @param description a description that stays valid for the whole wait
 * @param untilMillis the state time at which the wait ends; 0 if unknown
 * @param line the description for immediate display, including the remaining time
 */
record WaitCondition(Gate gate, String words, long untilMillis, String line) {

    /** Creates a condition without a known end. */
    WaitCondition(Gate gate, String words) {
        this(gate, words, 0, words);
    }

    /** Creates a condition with a known end, displayed as, for example, {@code monitor: 4s left}. */
    static WaitCondition until(Gate gate, String words, long untilMillis, long nowMillis) {
        return new WaitCondition(gate, words, untilMillis, words + ": " + TimeText.left(untilMillis - nowMillis) + " left");
    }

    /** Returns a copy with a suffix appended to the display line. */
    WaitCondition and(String more) {
        return new WaitCondition(gate, words, untilMillis, line + more);
    }

    /** Returns a copy that is prefixed with a slot's name. */
    WaitCondition of(String slot) {
        return new WaitCondition(gate, slot + ' ' + words, untilMillis, slot + ' ' + line);
    }

    RolloutWait.Builder data() {
        return RolloutWait.newBuilder().setGate(gate).setWords(words).setUntilClockMillis(untilMillis);
    }
}
