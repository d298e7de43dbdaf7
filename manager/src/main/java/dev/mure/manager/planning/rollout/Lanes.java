package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.rollout.LaneWait.Rule;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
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
     * @param nodes the nodes that get a new slot of a global service
     * @param refusal the reason why none does, although one is due
     */
    record Choice(List<SlotTransition> slots, List<Node> nodes, Optional<LaneWait> refusal) {}

    /**
     * Chooses the slots to start. Only running slots wait for the {@link FirstBatch}. A refusal names the last rule that
     * held a slot back, because that slot is the closest to a lane.
     */
    Choice choose(ShareStages shares, Probation probation, UpdateHolds holds) {
        if (shares.awaitsOldTask()) {
            return new Choice(List.of(), List.of(), Optional.of(new LaneWait(Rule.STAGE)));
        }
        int occupied = 0;
        long nextFreeAt = Long.MAX_VALUE;
        for (long freeAt : round.timelines().mapToLong(SlotTimeline::delayEndsAt).toArray()) {
            if (round.nowMillis() < freeAt) {
                occupied++;
                nextFreeAt = Math.min(nextFreeAt, freeAt);
            }
        }
        long free = Math.min(round.policy().lanes() - occupied, slotsUntilNextStage());
        List<SlotTransition> due = dueSlots();
        Optional<LaneWait> refusal = Optional.empty();
        LateSlots late = new LateSlots(round);
        if (due.removeIf(slot -> late.holds(slot) || (LateSlots.isLate(slot) && !round.nodesToAdd().isEmpty()))) {
            refusal = Optional.of(waitForAllLanes());
        }
        Optional<LaneWait> unproven =
                due.stream().anyMatch(SlotTransition::isExcluded) ? waitToGiveUpNodes() : Optional.empty();
        if (unproven.isPresent() && due.removeIf(SlotTransition::isExcluded)) {
            refusal = unproven;
        }
        if (holds.forbidStops() && due.removeIf(SlotTransition::isRunning)) {
            refusal = Optional.of(new LaneWait(holds.awaitPrimary() ? Rule.NO_PRIMARY : Rule.OTHER_SLOTS));
        }
        // Like slots that do not run, new ones go first.
        List<Node> nodes = round.nodesToAdd().stream()
                .limit(probation.closesLanes() || round.timing().isFrozen() ? 0 : Math.max(0, free)).toList();
        free -= nodes.size();
        occupied += nodes.size();
        if (nodes.size() < round.nodesToAdd().size()) {
            wakeAt.accept(nextFreeAt);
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
        return new Choice(chosen, nodes, refusal.filter(_ -> chosen.isEmpty() && nodes.isEmpty()));
    }

    /** An update gives up its first node only once the release runs elsewhere, and has passed its monitoring and its shares. */
    private Optional<LaneWait> waitToGiveUpNodes() {
        Rollout.Builder rollout = round.progress().rollout();
        if (!round.progress().excluded().isEmpty()) {
            return Optional.empty();
        }
        if (RolloutStates.isRollback(rollout)) {
            // Its target may be meant for nodes that are gone.
            return round.active().total() > round.transitions().stream().filter(SlotTransition::isExcluded).count()
                    ? Optional.empty()
                    : Optional.of(new LaneWait(Rule.OTHER_SLOTS));
        }
        if (!RolloutStates.remainingShares(rollout).isEmpty()) {
            return Optional.of(new LaneWait(Rule.STAGE));
        }
        if (round.nowMillis() < rollout.getWatchUntilClockMillis()) {
            wakeAt.accept(rollout.getWatchUntilClockMillis());
            return Optional.of(new LaneWait(Rule.MONITOR, rollout.getWatchUntilClockMillis()));
        }
        return round.transitions().stream()
                .anyMatch(slot -> !slot.isDirty() && (slot.isRunning() || slot.hasSucceeded()))
                        ? Optional.empty()
                        : Optional.of(new LaneWait(Rule.OTHER_SLOTS));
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
        return round.timelines().filter(slot -> slot.laneFreeAt() > round.nowMillis());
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
     * needs one: the slot has become {@linkplain LateSlots late}, or a kept task elsewhere takes from the disruption budget.
     */
    List<SlotTransition> slotsToRequeue() {
        if (round.transitions().stream().noneMatch(slot -> LateSlots.isLate(slot) || slot.isKeptUnhealthy())) {
            return List.of();
        }
        List<SlotTransition> due = dueSlots();
        boolean keptIsDue = due.stream().anyMatch(SlotTransition::isKeptUnhealthy);
        Optional<SlotTransition> first = due.stream().min(LateSlots.ORDER);
        List<SlotTransition> requeued = new ArrayList<>();
        for (SlotTransition slot : round.transitions()) {
            boolean isBehind = first.filter(other -> LateSlots.isBehind(slot, other)).isPresent();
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
                        && transition.successor().isEmpty() && !transition.isExcluded())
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
                : candidates.stream().sorted(SlotPriority.comparator(round.progress())).limit(count)
                        .toList();
    }
}
