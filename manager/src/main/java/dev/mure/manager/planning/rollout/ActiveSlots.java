package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The slots that one step of a rollout examines. Two kinds of {@linkplain QuietSlots quiet slots} are only counted:
 * <ul>
 * <li><em>finished</em> slots are up to date, and hold no lane;</li>
 * <li><em>queued</em> slots are outdated, have no recorded progress, and are too far back for this step to start or
 * prepare them. The slots at both ends of the queue are examined, and stand for the rest.</li>
 * </ul>
 *
 * <p>A rule that counts slots must add the omitted ones. The simulator and every scenario check that the planners
 * decide the same if no slot is omitted.
 *
 * @param slots the slots to examine, sorted by number
 * @param finished the numbers of the omitted finished slots
 * @param queued the number of omitted queued slots
 */
record ActiveSlots(List<Slot> slots, BitSet finished, int queued) {

    /**
     * Omits slots only if the service's rollout is under way, because the start of one examines all slots. Omits none
     * if any of them may be a primary, or is excluded.
     */
    static ActiveSlots of(ClusterState state, Service service, long nowMillis) {
        Optional<Rollout> underWay = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision()
                        && RolloutStates.isUnfinished(rollout));
        return underWay.isPresent() && !TaskPolicies.hasPrimaryCommand(state, service)
                && !(service.hasGlobal() && new GlobalPlacement(state, service).excludesUsedNode())
                        ? select(state, service, underWay.get(), nowMillis)
                        : new ActiveSlots(Slot.existingOf(state, service.getId()), new BitSet(), 0);
    }

    private static ActiveSlots select(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        QuietSlots quiet = QuietSlots.of(state, service);
        UpdatePolicy policy = UpdatePolicy.of(service, rollout.getPolicy(), quiet.count() + quiet.others().size());
        CurrentSpec target = new CurrentSpec(state, service);
        BitSet finished = new BitSet();
        BitSet queued = new BitSet();
        quiet.byRevision().forEach((revision, numbers) -> {
            Slot sample = Slot.of(state, new SlotId(service.getId(), numbers.nextSetBit(0)));
            (target.isUpToDate(sample.desiredTasks().getFirst()) ? finished : queued).or(numbers);
        });

        BitSet examined = new BitSet();
        SlotTimeline.Rules timing = new SlotTimeline.Rules(state, service, rollout, nowMillis);
        for (SlotProgress progress : rollout.getSlotsList()) {
            int slot = progress.getSlot();
            if (finished.get(slot) ? !hasFreedItsLane(timing, progress) : queued.get(slot)) {
                examined.set(slot);
            }
        }
        finished.andNot(examined);
        queued.andNot(examined);
        examined.or(endsOf(queued, policy.lanes()));
        queued.andNot(examined);

        List<Slot> slots = new ArrayList<>(quiet.others());
        examined.stream().forEach(number -> slots.add(Slot.of(state, new SlotId(service.getId(), number))));
        slots.sort(Comparator.comparingInt(Slot::number));
        return new ActiveSlots(slots, finished, queued.cardinality());
    }

    /** Saves the lookup of the slot's task, which could only free the lane earlier. */
    private static boolean hasFreedItsLane(SlotTimeline.Rules timing, SlotProgress progress) {
        return timing.timelineOf(progress, Optional.empty()).phase() == SlotPhase.SETTLED && !progress.getOnProbation()
                && progress.getFallbackRevision() == 0;
    }

    /**
     * Returns the slots of the queue that a step may choose. It starts at most one per lane and prepares as many
     * again; a share stage retains the old task of the last one.
     */
    private static BitSet endsOf(BitSet queue, int lanes) {
        BitSet ends = new BitSet();
        queue.stream().limit(2L * lanes).forEach(ends::set);
        if (!queue.isEmpty()) {
            ends.set(queue.length() - 1);
        }
        return ends;
    }

    /** Returns the number of omitted slots. Each has a running task, and can be updated. */
    int omitted() {
        return finished.cardinality() + queued;
    }

    /** Returns the number of the service's slots. */
    int total() {
        return slots.size() + omitted();
    }
}
