package dev.mure.manager.planning.rollout;

import dev.mure.v1.SlotProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * Chooses the slots that a rollout updates next, within its parallelism, its delay and its next stage.
 *
 * @param wakeAt receives the times at which the choice may change
 */
record Lanes(RoundContext round, LongConsumer wakeAt) {

    /** Returns the slots that get the free lanes. Only running slots wait for the {@link FirstBatch}. */
    List<SlotTransition> slotsToStart(Probation probation) {
        int occupied = 0;
        long nextFreeAt = Long.MAX_VALUE;
        for (SlotTransition transition : round.transitions()) {
            long freeAt = round.timelineOf(transition).delayEndsAt();
            if (round.nowMillis() < freeAt) {
                occupied++;
                nextFreeAt = Math.min(nextFreeAt, freeAt);
            }
        }
        long free = Math.min(round.policy().lanes() - occupied, slotsUntilNextStage());
        List<SlotTransition> due = dueSlots();
        due.removeIf(new PrimaryOrder(round)::holds);
        if (probation.closesLanes()) {
            // A kept task may use up the budget that the slots on probation need.
            due.removeIf(slot -> !slot.isKeptUnhealthy()
                    && round.progress().find(slot.number()).filter(SlotProgress.Builder::getOnProbation).isEmpty());
        }
        if (round.timing().isFrozen()) {
            due.removeIf(SlotTransition::isRunning);
        }
        // The slots whose delay is not over are counted as occupied.
        FirstBatch.Places firstBatch = FirstBatch.places(round,
                transition -> !due.isEmpty() && round.timelineOf(transition).delayEndsAt() <= round.nowMillis());
        wakeAt.accept(firstBatch.nextFreeAt());
        List<SlotTransition> chosen = new ArrayList<>();
        for (SlotTransition transition : firstByPriority(due, free)) {
            if (!transition.isRunning() || occupied + chosen.size() < firstBatch.free()) {
                chosen.add(transition);
            }
        }
        if (due.size() > chosen.size()) {
            wakeAt.accept(nextFreeAt);
        }
        return chosen;
    }

    /**
     * Returns the slots that must give their lanes back, because they could otherwise wait forever for a slot that
     * needs one: the old task has become a primary, or a kept task elsewhere takes from the disruption budget.
     */
    List<SlotTransition> slotsToRequeue() {
        if (round.transitions().stream().noneMatch(slot -> slot.hasOldPrimary() || slot.isKeptUnhealthy())) {
            return List.of();
        }
        List<SlotTransition> due = dueSlots();
        boolean keptIsDue = due.stream().anyMatch(SlotTransition::isKeptUnhealthy);
        Optional<SlotTransition> first = due.stream().min(SlotPriority.PRIMARIES_LAST);
        List<SlotTransition> requeued = new ArrayList<>();
        for (SlotTransition slot : round.transitions()) {
            boolean isBehind = first.filter(other -> PrimaryOrder.isBehind(slot, other)).isPresent();
            boolean startFirst = round.progress().find(slot.number()).filter(slot::isStartFirst).isPresent();
            boolean awaitsSwap = round.progress().isInProgress(slot.number()) && slot.isRunning()
                    && !slot.serving().isEmpty() && !slot.runsAlongside();
            boolean hasSurged = startFirst && slot.runsAlongside();
            if ((isBehind && (awaitsSwap || hasSurged)) || (keptIsDue && awaitsSwap && !startFirst)) {
                requeued.add(slot);
            }
        }
        return List.copyOf(requeued);
    }

    /** Returns the slots whose tasks are prepared before they get a lane, so that they can begin with the swap. */
    List<SlotTransition> slotsToPrepare() {
        if (!round.policy().preparesAhead() || round.progress().started() == 0) {
            return List.of();
        }
        long prepared = round.transitions().stream()
                .filter(transition -> !round.progress().started(transition.number())
                        && transition.preparedAhead().isPresent())
                .count();
        long missing = Math.min(round.policy().lanes(), slotsUntilNextStage()) - prepared;
        if (missing <= 0) {
            return List.of();
        }
        List<SlotTransition> unprepared = dueSlots().stream()
                .filter(transition -> !round.progress().started(transition.number()) && transition.isRunning()
                        && transition.successor().isEmpty())
                .toList();
        return firstByPriority(unprepared, missing);
    }

    private long slotsUntilNextStage() {
        return round.progress().nextStage(round.policy())
                .map(stage -> Math.max(0L, (long) stage.slots() - round.progress().started()))
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the outdated slots that wait for a lane: for their first attempt, or for a retry that is due. */
    private List<SlotTransition> dueSlots() {
        List<SlotTransition> due = new ArrayList<>();
        for (SlotTransition transition : round.transitions()) {
            if (!transition.isDirty()) {
                continue;
            }
            long retryAt = round.progress().find(transition.number()).map(SlotProgress.Builder::getRetryClockMillis)
                    .orElse(0L);
            if (retryAt > round.nowMillis()) {
                wakeAt.accept(retryAt);
            } else if (!round.progress().started(transition.number())
                    || (!round.progress().isInProgress(transition.number()) && transition.successor().isEmpty()
                    // A retry would cancel the slot's fallback.
                            && transition.waitingOldTask().isEmpty())) {
                due.add(transition);
            }
        }
        return due;
    }

    private List<SlotTransition> firstByPriority(List<SlotTransition> candidates, long count) {
        return count <= 0
                ? List.of()
                : candidates.stream().sorted(SlotPriority.comparator(round.state(), round.progress())).limit(count)
                        .toList();
    }
}
