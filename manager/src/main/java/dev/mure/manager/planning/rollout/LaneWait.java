package dev.mure.manager.planning.rollout;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.Optional;

/**
 * The reason why {@link Lanes} starts no further slot.
 *
 * @param untilMillis the state time at which the rule relents; 0 if that depends on an event
 */
public record LaneWait(Rule rule, long untilMillis) {

    /** The rules that can keep a slot from getting a lane. */
    public enum Rule {
        /** Slots that are in progress have all the lanes, or must be done before a primary's turn. */
        OTHER_SLOTS,
        /** A settled slot keeps its lane for the update delay. */
        DELAY,
        /** A settled slot keeps its lane until the first batch has proved itself. */
        FIRST_BATCH,
        /** A slot that failed before a resume has yet to prove itself. */
        PROBATION,
        /** A new task fails its health check after an early pass. */
        HEALTH_CHECK,
        /** The first stop waits for a primary. */
        NO_PRIMARY,
        /** Excluded nodes wait until the updated slots have been monitored. */
        MONITOR,
        /** The next stage has all its slots, or waits for an old task to share the requests with. */
        STAGE
    }

    LaneWait(Rule rule) {
        this(rule, 0);
    }

    /** Returns the reason that the planner would now find; empty if it would start a slot, or none is due. */
    public static Optional<LaneWait> of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        RoundContext round = RoundContext.of(state, service, rollout, nowMillis);
        return new Lanes(round, _ -> {})
                .choose(new ShareStages(round), round.timing().probation(), new UpdateHolds(round)).refusal();
    }
}
