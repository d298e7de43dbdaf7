package dev.mure.manager.planning.explain.progress;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.RolloutWait.Rule;

/**
 * A condition that a rollout waits for.
 *
 * @param description a description without a countdown
 * @param untilMillis the state time at which the wait ends at the latest; 0 if unknown
 * @param suffix the text after the countdown
 * @param rule the rule that keeps the slot's old task, if one does
 */
public record WaitCondition(Gate gate, String description, long untilMillis, String suffix, Rule rule) {

    WaitCondition(Gate gate, String description, long untilMillis, String suffix) {
        this(gate, description, untilMillis, suffix, Rule.RULE_UNSPECIFIED);
    }

    WaitCondition(Gate gate, String description) {
        this(gate, description, 0);
    }

    WaitCondition(Gate gate, String description, long untilMillis) {
        this(gate, description, untilMillis, "");
    }

    WaitCondition withSuffix(String text) {
        return new WaitCondition(gate, description, untilMillis, text, rule);
    }

    /** Returns a copy that is prefixed with a slot's name. */
    WaitCondition forSlot(String slot) {
        return new WaitCondition(gate, slot + ' ' + description, untilMillis, suffix, rule);
    }

    /** Returns, for example, {@code delay: 4s left until the next slot}. */
    public String line(long nowMillis) {
        return untilMillis == 0
                ? description
                : description + ": " + GoDuration.formatRemaining(untilMillis - nowMillis) + " left" + suffix;
    }

    public RolloutWait.Builder toProto() {
        return RolloutWait.newBuilder().setGate(gate).setWords(description).setUntilClockMillis(untilMillis)
                .setSuffix(suffix).setRule(rule);
    }
}
