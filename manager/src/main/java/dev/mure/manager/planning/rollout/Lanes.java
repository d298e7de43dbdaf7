package dev.mure.manager.planning.rollout;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SlotProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/** Chooses the slots that a rollout updates next, within its parallelism, its delay and its next stage. */
final class Lanes {

    private final ClusterState state;
    private final UpdatePolicy policy;
    private final SlotTimeline.Rules timing;
    private final List<SlotTransition> transitions;
    private final RolloutDraft progress;
    private final long nowMillis;
    private final LongConsumer wakeAt;

    /**
     * Creates the view for one step of a rollout.
     *
     * @param wakeAt receives the times at which the choice may change
     */
    Lanes(ClusterState state, UpdatePolicy policy, SlotTimeline.Rules timing, List<SlotTransition> transitions,
            RolloutDraft progress, long nowMillis, LongConsumer wakeAt) {
        this.state = state;
        this.policy = policy;
        this.timing = timing;
        this.transitions = transitions;
        this.progress = progress;
        this.nowMillis = nowMillis;
        this.wakeAt = wakeAt;
    }

    /** Returns the slots that get the free lanes. Only running slots wait for the {@link FirstBatch}. */
    List<SlotTransition> slotsToStart(Probation probation) {
        int occupied = 0;
        long nextFreeAt = Long.MAX_VALUE;
        for (SlotTransition transition : transitions) {
            long freeAt = progress.timelineOf(transition, timing).delayEndsAt();
            if (nowMillis < freeAt) {
                occupied++;
                nextFreeAt = Math.min(nextFreeAt, freeAt);
            }
        }
        long free = Math.min(policy.lanes() - occupied, slotsUntilNextStage());
        List<SlotTransition> due = dueSlots();
        if (probation.holdsLanes()) {
            due.removeIf(slot -> progress.find(slot.number()).filter(SlotProgress.Builder::getOnProbation).isEmpty());
        }
        if (timing.isHeld()) {
            due.removeIf(SlotTransition::isRunning);
        }
        int held = due.isEmpty() ? 0 : lanesHeldByFirstBatch();
        List<SlotTransition> chosen = new ArrayList<>();
        for (SlotTransition transition : firstByPriority(due, free)) {
            if (!transition.isRunning() || occupied + held + chosen.size() < policy.lanes()) {
                chosen.add(transition);
            }
        }
        if (due.size() > chosen.size()) {
            wakeAt.accept(nextFreeAt);
        }
        return chosen;
    }

    /** Counts the lanes whose delay is over, but whose new task has yet to prove itself. */
    private int lanesHeldByFirstBatch() {
        int held = 0;
        for (SlotTransition transition : transitions) {
            SlotTimeline timeline = progress.timelineOf(transition, timing);
            if (timeline.delayEndsAt() <= nowMillis && timeline.phase() == SlotPhase.HOLDING_LANE) {
                held++;
                wakeAt.accept(timeline.phaseEndsAt());
            }
        }
        return held;
    }

    /** Returns the slots whose tasks are prepared before they get a lane, so that they can begin with the swap. */
    List<SlotTransition> slotsToPrepare() {
        if (!policy.preparesAhead() || progress.started() == 0) {
            return List.of();
        }
        long prepared = transitions.stream()
                .filter(transition -> !progress.started(transition.number()) && transition.preparedAhead().isPresent())
                .count();
        long missing = Math.min(policy.lanes(), slotsUntilNextStage()) - prepared;
        if (missing <= 0) {
            return List.of();
        }
        List<SlotTransition> unprepared = dueSlots().stream()
                .filter(transition -> !progress.started(transition.number()) && transition.isRunning()
                        && transition.successor().isEmpty())
                .toList();
        return firstByPriority(unprepared, missing);
    }

    private long slotsUntilNextStage() {
        return progress.nextStage(policy).map(stage -> Math.max(0L, (long) stage.slots() - progress.started()))
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the outdated slots that wait for a lane: for their first attempt, or for a retry that is due. */
    private List<SlotTransition> dueSlots() {
        List<SlotTransition> due = new ArrayList<>();
        for (SlotTransition transition : transitions) {
            if (!transition.isDirty()) {
                continue;
            }
            long retryAt = progress.find(transition.number()).map(SlotProgress.Builder::getRetryClockMillis).orElse(0L);
            if (retryAt > nowMillis) {
                wakeAt.accept(retryAt);
            } else if (!progress.started(transition.number())
                    || (!progress.isInProgress(transition.number()) && transition.successor().isEmpty()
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
                : candidates.stream().sorted(SlotPriority.comparator(state, progress)).limit(count).toList();
    }
}
