package dev.mure.manager.planning.rollout;

import dev.mure.v1.SlotProgress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a primary's slot behind all others, and the slots of excluded nodes behind that. A late slot waits until the
 * earlier ones are updated and have freed their lanes, whatever the parallelism. Several primaries go one at a time, the
 * newest last, because the others may be about to step down. Reflects the rollout's progress at its creation.
 */
final class LateSlots {

    /** Slots that are equal in this order do not wait for each other. */
    static final Comparator<SlotTransition> ORDER = Comparator.comparing(SlotTransition::isExcluded)
            .thenComparing(SlotTransition::hasOldPrimary)
            .thenComparingLong(SlotTransition::primarySinceMillis)
            .thenComparingInt(transition -> transition.hasOldPrimary() ? transition.number() : 0);

    private final RoundContext round;
    /** The slot that every other late slot waits for; empty if none is late. */
    private final Optional<SlotTransition> firstUnfinished;

    LateSlots(RoundContext round) {
        this.round = round;
        List<SlotTransition> slots = round.transitions();
        this.firstUnfinished = slots.stream().anyMatch(LateSlots::isLate)
                ? slots.stream().filter(this::isUnfinished).min(ORDER)
                : Optional.empty();
    }

    static boolean isLate(SlotTransition slot) {
        return slot.hasOldPrimary() || slot.isExcluded();
    }

    /** A healthy slot that still has its old task, as for a share stage, has nothing left to prove. */
    private boolean isUnfinished(SlotTransition slot) {
        boolean healthy = slot.successor().isPresent()
                && round.progress().find(slot.number()).filter(SlotProgress.Builder::getGood).isPresent();
        return (slot.isDirty() && (!healthy || slot.hasOldPrimary()))
                || round.nowMillis() < round.timelineOf(slot).laneFreeAt();
    }

    /** True if the slot is late, and its turn has not come. */
    boolean holds(SlotTransition slot) {
        return firstUnfinished.filter(first -> isBehind(slot, first)).isPresent()
                || (slot.hasOldPrimary()
                        && round.givenUp().stream().anyMatch(entry -> round.progress().isInProgress(entry.getSlot())));
    }

    /** True if the slot must wait for the other one. */
    static boolean isBehind(SlotTransition slot, SlotTransition other) {
        return ORDER.compare(other, slot) < 0;
    }

    /** Returns the time at which a late slot's turn may come without a change of the state, or {@link SlotTimeline#UNKNOWN}. */
    long nextChangeAt() {
        return firstUnfinished.map(first -> round.timelineOf(first).laneFreeAt())
                .filter(at -> at > round.nowMillis()).orElse(SlotTimeline.UNKNOWN);
    }
}
