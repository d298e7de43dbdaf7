package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.StopCause;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The inputs that all rules share in one step of a rollout.
 *
 * @param transitions those of the active slots that can be updated, and are not passed
 * @param passed the {@link PassedSlots}
 * @param nodesToAdd the nodes that have yet to get their slot of a global service
 * @param givenUp the progress of the slots that the rollout has removed from excluded nodes
 * @param progress the rollout, which the step changes
 */
record RoundContext(ClusterState state, Service service, UpdatePolicy policy, SlotTimeline.Rules timing,
        ActiveSlots active, List<SlotTransition> transitions, List<SlotTransition> passed, List<Node> nodesToAdd,
        List<SlotProgress.Builder> givenUp, RolloutDraft progress, long nowMillis) {

    /** @param updatable those of the active slots that can be updated */
    static RoundContext of(ClusterState state, Service service, Rollout rollout, ActiveSlots active,
            List<SlotTransition> updatable, long nowMillis) {
        RolloutDraft progress = new RolloutDraft(rollout, active.finished());
        List<Node> nodesToAdd = service.hasGlobal() ? new GlobalPlacement(state, service).nodesToAdd() : List.of();
        List<SlotProgress.Builder> givenUp = progress.excluded().stream()
                .filter(entry -> !Slot.of(state, new SlotId(service.getId(), entry.getSlot())).exists()).toList();
        List<SlotTransition> passed = PassedSlots.among(state, service, updatable,
                active.omitted() + nodesToAdd.size() > 0, progress::hadNodeInTurn, nowMillis);
        Set<SlotTransition> omitted = Set.copyOf(passed);
        int total = active.total() - passed.size() + nodesToAdd.size() + givenUp.size();
        return new RoundContext(state, service, UpdatePolicy.of(service, rollout.getPolicy(), total),
                new SlotTimeline.Rules(state, service, rollout, nowMillis), active,
                updatable.stream().filter(slot -> !omitted.contains(slot)).toList(), passed, nodesToAdd, givenUp,
                progress, nowMillis);
    }

    /** Returns the inputs that the planner's next step would have. */
    static RoundContext of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        ActiveSlots active = ActiveSlots.of(state, service, nowMillis);
        return of(state, service, rollout, active, SlotTransition.allOf(state, service, active.slots()), nowMillis);
    }

    /** True if a slot has yet to be replaced, added or given up. */
    boolean hasWorkLeft() {
        return !nodesToAdd.isEmpty() || transitions.stream().anyMatch(SlotTransition::isDirty);
    }

    boolean hasSlotInProgress() {
        return transitions.stream().anyMatch(slot -> progress.isInProgress(slot.number()))
                || givenUp.stream().anyMatch(entry -> progress.isInProgress(entry.getSlot()));
    }

    /** Returns the timelines of all slots that may hold a lane. */
    Stream<SlotTimeline> timelines() {
        return Stream.concat(transitions.stream().map(this::timelineOf),
                givenUp.stream().map(entry -> timing.timelineOf(entry, Optional.empty())));
    }

    StopCause stopCause() {
        return RolloutStates.isRollback(progress.rollout())
                ? StopCause.STOP_CAUSE_ROLLBACK
                : StopCause.STOP_CAUSE_UPDATE;
    }

    SlotTimeline timelineOf(SlotTransition transition) {
        return progress.timelineOf(transition, timing);
    }
}
