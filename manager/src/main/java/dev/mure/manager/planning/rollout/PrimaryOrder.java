package dev.mure.manager.planning.rollout;

import dev.mure.v1.SlotProgress;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a primary's slot behind all others: it waits until they are updated and have freed their lanes, whatever the
 * parallelism. Several primaries go one at a time, the newest last, because the others may be about to step down.
 * Reflects the rollout's progress at its creation.
 */
final class PrimaryOrder {

    private final RoundContext round;
    /** The slot that every other primary waits for; empty if there is no primary. */
    private final Optional<SlotTransition> firstUnfinished;

    PrimaryOrder(RoundContext round) {
        this.round = round;
        List<SlotTransition> slots = round.transitions();
        this.firstUnfinished = slots.stream().anyMatch(SlotTransition::hasOldPrimary)
                ? slots.stream().filter(this::isUnfinished).min(SlotPriority.PRIMARIES_LAST)
                : Optional.empty();
    }

    /** A healthy slot that still has its old task, as for a share stage, has nothing left to prove. */
    private boolean isUnfinished(SlotTransition slot) {
        boolean healthy = slot.successor().isPresent()
                && round.progress().find(slot.number()).filter(SlotProgress.Builder::getGood).isPresent();
        return (slot.isDirty() && (!healthy || slot.hasOldPrimary()))
                || round.nowMillis() < round.timelineOf(slot).laneFreeAt();
    }

    /** True if the slot's old task is a primary whose turn has not come. */
    boolean holds(SlotTransition slot) {
        return firstUnfinished.filter(first -> isBehind(slot, first)).isPresent();
    }

    /** True if the slot's old task is a primary that must wait for the other slot. */
    static boolean isBehind(SlotTransition slot, SlotTransition other) {
        return slot.hasOldPrimary() && SlotPriority.PRIMARIES_LAST.compare(other, slot) < 0;
    }

    /** Returns the time at which a primary's turn may come without a change of the state, or {@link SlotTimeline#UNKNOWN}. */
    long nextChangeAt() {
        return firstUnfinished.map(first -> round.timelineOf(first).laneFreeAt())
                .filter(at -> at > round.nowMillis()).orElse(SlotTimeline.UNKNOWN);
    }
}
