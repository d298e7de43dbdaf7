package dev.mure.manager.planning.explain;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;

/**
 * A condition that a rollout waits for.
 *
 * @param description a description that stays valid for the whole wait
 * @param untilMillis the state time at which the wait ends; 0 if unknown
 * @param line the description for immediate display, including the remaining time
 */
record WaitCondition(Gate gate, String description, long untilMillis, String line) {

    /** Creates a condition without a known end. */
    WaitCondition(Gate gate, String description) {
        this(gate, description, 0, description);
    }

    /** Creates a condition with a known end, displayed as, for example, {@code monitor: 4s left}. */
    static WaitCondition until(Gate gate, String description, long untilMillis, long nowMillis) {
        return new WaitCondition(gate, description, untilMillis,
                description + ": " + GoDuration.formatRemaining(untilMillis - nowMillis) + " left");
    }

    /** Returns a copy with a suffix appended to the display line. */
    WaitCondition withSuffix(String suffix) {
        return new WaitCondition(gate, description, untilMillis, line + suffix);
    }

    /** Returns a copy that is prefixed with a slot's name. */
    WaitCondition forSlot(String slot) {
        return new WaitCondition(gate, slot + ' ' + description, untilMillis, slot + ' ' + line);
    }

    RolloutWait.Builder toProto() {
        return RolloutWait.newBuilder().setGate(gate).setWords(description).setUntilClockMillis(untilMillis);
    }
}
