package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.rollout.LaneWait.Rule;
import dev.mure.v1.SlotProgress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Chooses the slots that a rollout updates next, within its parallelism, its delay and its next stage.
 *
 * @param wakeAt receives the times at which the choice may change
 */
record Lanes(RoundContext round, LongConsumer wakeAt) {

    /**
     * The slots that get the free lanes.
     *
     * @param refusal the reason why none does, although one is due
     */
    record Choice(List<SlotTransition> slots, Optional<LaneWait> refusal) {}

    /**
     * Chooses the slots to start. Only running slots wait for the {@link FirstBatch}. A refusal names the last rule that
     * held a slot back, because that slot is the closest to a lane.
     */
    Choice choose(ShareStages shares, Probation probation) {
        if (shares.awaitsOldTask()) {
            return new Choice(List.of(), Optional.of(new LaneWait(Rule.STAGE)));
        }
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
        Optional<LaneWait> refusal = Optional.empty();
        if (due.removeIf(new PrimaryOrder(round)::holds)) {
            refusal = Optional.of(waitForAllLanes());
        }
        if (probation.closesLanes() && due.removeIf(slot -> !mayStartDuringProbation(slot))) {
            refusal = Optional.of(waitForProbation(probation));
        }
        if (round.timing().isFrozen() && due.removeIf(SlotTransition::isRunning)) {
            refusal = Optional.of(new LaneWait(Rule.HEALTH_CHECK));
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
            boolean allRun = due.stream().allMatch(SlotTransition::isRunning);
            if (occupied < (allRun ? firstBatch.free() : round.policy().lanes())) {
                refusal = Optional.of(new LaneWait(Rule.STAGE));
            } else {
                refusal = Optional.of(allRun ? waitForAnyLane() : waitUntil(Rule.DELAY, nextFreeAt));
            }
        }
        return new Choice(chosen, refusal.filter(_ -> chosen.isEmpty()));
    }

    /** A kept task may use up the budget that the slots on probation need. */
    private boolean mayStartDuringProbation(SlotTransition slot) {
        return slot.isKeptUnhealthy()
                || round.progress().find(slot.number()).filter(SlotProgress.Builder::getOnProbation).isPresent();
    }

    private LaneWait waitForProbation(Probation probation) {
        long inProgress =
                round.transitions().stream().filter(slot -> round.progress().isInProgress(slot.number())).count();
        if (inProgress >= round.policy().lanes()) {
            return new LaneWait(Rule.OTHER_SLOTS);
        }
        long until = probation.closesLanesUntil();
        return new LaneWait(Rule.PROBATION, until > round.nowMillis() ? until : 0);
    }

    private LaneWait waitForAnyLane() {
        return waitFor(laneHolders().min(Comparator.comparingLong(SlotTimeline::laneFreeAt)));
    }

    private LaneWait waitForAllLanes() {
        return waitFor(laneHolders().max(Comparator.comparingLong(SlotTimeline::laneFreeAt)));
    }

    private Stream<SlotTimeline> laneHolders() {
        return round.transitions().stream().map(round::timelineOf)
                .filter(slot -> slot.laneFreeAt() > round.nowMillis());
    }

    private static LaneWait waitFor(Optional<SlotTimeline> holder) {
        return holder.map(slot -> waitUntil(slot.phase() == SlotPhase.PROVING ? Rule.FIRST_BATCH : Rule.DELAY,
                slot.laneFreeAt())).orElse(new LaneWait(Rule.OTHER_SLOTS));
    }

    /** The time at which a lane is free is unknown while its slot is in progress. */
    private static LaneWait waitUntil(Rule rule, long freeAt) {
        return freeAt == SlotTimeline.UNKNOWN ? new LaneWait(Rule.OTHER_SLOTS) : new LaneWait(rule, freeAt);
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
