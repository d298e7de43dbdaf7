package dev.mure.manager.planning.rollout;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.List;

/**
 * The inputs that all rules share in one step of a rollout.
 *
 * @param transitions those of the active slots that can be updated
 * @param progress the rollout, which the step changes
 */
record RoundContext(ClusterState state, Service service, UpdatePolicy policy, SlotTimeline.Rules timing,
        ActiveSlots active, List<SlotTransition> transitions, RolloutDraft progress, long nowMillis) {

    static RoundContext of(ClusterState state, Service service, Rollout rollout, ActiveSlots active,
            List<SlotTransition> transitions, long nowMillis) {
        return new RoundContext(state, service, UpdatePolicy.of(service, rollout.getPolicy(), active.total()),
                new SlotTimeline.Rules(state, service, rollout, nowMillis), active, transitions,
                new RolloutDraft(rollout, active.finished()), nowMillis);
    }

    /** Returns the inputs that the planner's next step would have. */
    static RoundContext of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        ActiveSlots active = ActiveSlots.of(state, service, nowMillis);
        return of(state, service, rollout, active, SlotTransition.allOf(state, service, active.slots()), nowMillis);
    }

    SlotTimeline timelineOf(SlotTransition transition) {
        return progress.timelineOf(transition, timing);
    }
}
