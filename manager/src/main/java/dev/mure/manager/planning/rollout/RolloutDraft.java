package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.SlotProgressOrBuilder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A mutable working copy of a {@code Rollout}, used while a planner updates it. */
final class RolloutDraft {

    private final Rollout.Builder rollout;
    private final TreeMap<Integer, SlotProgress.Builder> slots = new TreeMap<>();
    /** The entries of finished slots, sorted by slot. They have all started and settled, and cannot be changed. */
    private final List<SlotProgress> finished;

    RolloutDraft(Rollout existing) {
        this(existing, new BitSet());
    }

    /**
     * Creates the draft for one step.
     *
     * @param finishedSlots the slots that {@link ActiveSlots} omits as finished; they count, but are not looked up
     */
    RolloutDraft(Rollout existing, BitSet finishedSlots) {
        rollout = existing.toBuilder();
        finished = new ArrayList<>(existing.getSlotsCount());
        for (SlotProgress slot : existing.getSlotsList()) {
            if (finishedSlots.get(slot.getSlot())) {
                finished.add(slot);
            } else {
                slots.put(slot.getSlot(), slot.toBuilder());
            }
        }
    }

    Rollout.Builder rollout() {
        return rollout;
    }

    /** True if the rollout is advancing on its own, neither paused nor completed. */
    boolean isAdvancing() {
        return RolloutStates.isInProgress(rollout.buildPartial());
    }

    /** Returns the nearest stage, of either kind, that the rollout has not passed. */
    Optional<Stage> nextStage(UpdatePolicy policy) {
        return Stage.upcoming(rollout, policy.config(), policy.slots()).stream().findFirst();
    }

    /** Returns the progress of a slot that was started, or whose new task failed while being prepared ahead. */
    Optional<SlotProgress.Builder> find(int slot) {
        return Optional.ofNullable(slots.get(slot));
    }

    SlotTimeline timelineOf(SlotTransition transition, SlotTimeline.Rules timing) {
        int slot = transition.number();
        return timing.timelineOf(find(slot).orElseGet(() -> SlotProgress.newBuilder().setSlot(slot)),
                transition.successor());
    }

    /** True if the slot has been given a lane. */
    boolean started(int slot) {
        SlotProgress.Builder existing = slots.get(slot);
        return existing != null && existing.getStartedClockMillis() > 0;
    }

    /** True if the slot has a lane and has not settled. */
    boolean isInProgress(int slot) {
        return started(slot) && find(slot).filter(existing -> existing.getSettledClockMillis() == 0).isPresent();
    }

    /** True if the slot has been given a lane, and has had a node since. */
    boolean hadNodeInTurn(int slot) {
        return started(slot) && find(slot).filter(SlotProgress.Builder::getWithoutNode).isEmpty();
    }

    /** Returns the progress of the slots whose nodes the rollout gives up, or has given up. */
    List<SlotProgress.Builder> excluded() {
        return slots.values().stream().filter(SlotProgress.Builder::getExcluded).toList();
    }

    /** Forgets the turn of a slot that is passed. A failure stays counted. */
    void pass(int slot) {
        find(slot).ifPresent(SlotProgress.Builder::clearOnProbation);
        releaseLane(slot);
    }

    /** Returns the number of slots that have been given a lane so far. */
    int started() {
        return finished.size() + (int) slots.keySet().stream().filter(this::started).count();
    }

    /** Returns the number of omitted slots that have been given a lane. */
    int finishedCount() {
        return finished.size();
    }

    /**
     * Suspends the deadlines of slots that cannot currently be updated, because the node that they are pinned to
     * accepts no tasks, the registry is unavailable, their data is still in use or being moved, or another slot holds
     * the update. Restarts the deadlines of slots that can be updated again.
     */
    void suspendDeadlines(Set<Integer> updatable, long deadlineMillis) {
        for (SlotProgress.Builder slot : slots.values()) {
            if (isInProgress(slot.getSlot()) && !updatable.contains(slot.getSlot())) {
                slot.clearDeadlineClockMillis();
            } else if (isInProgress(slot.getSlot()) && slot.getDeadlineClockMillis() == 0) {
                slot.setDeadlineClockMillis(deadlineMillis);
            }
        }
    }

    /** Moves the start deadline of a slot in progress to a later time, unless it is suspended. */
    void extendDeadline(int slot, long deadlineMillis) {
        find(slot).filter(entry -> isInProgress(slot) && entry.getDeadlineClockMillis() != 0).ifPresent(
                entry -> entry.setDeadlineClockMillis(Math.max(entry.getDeadlineClockMillis(), deadlineMillis)));
    }

    /**
     * Drops the progress of removed slots, because their numbers may be reused by slots that were never started.
     * Failures that were counted stay counted, and slots that were given up keep their lanes.
     */
    void retain(Set<Integer> existingSlots, long nowMillis) {
        Predicate<SlotProgress.Builder> removed =
                slot -> !existingSlots.contains(slot.getSlot()) && !slot.getExcluded();
        slots.values().removeIf(removed.and(slot -> slot.getFailedTaskId().isEmpty()));
        slots.values()
                .stream()
                .filter(removed.and(slot -> slot.getSettledClockMillis() == 0))
                .forEach(slot -> slot.setSettledClockMillis(Math.max(1, nowMillis)).clearRetryClockMillis());
    }

    /** Returns the slot's progress, creating an entry without a lane if there is none. */
    SlotProgress.Builder getOrCreate(int slot) {
        return slots.computeIfAbsent(slot, number -> SlotProgress.newBuilder().setSlot(number));
    }

    /** Gives the slot a lane, for the first time or again. The slot's earlier failures stay recorded. */
    SlotProgress.Builder start(int slot, long nowMillis, long deadlineMillis) {
        return getOrCreate(slot).setStartedClockMillis(Math.max(1, nowMillis))
                .setDeadlineClockMillis(deadlineMillis)
                .clearSettledClockMillis()
                .clearGood()
                .clearRetryClockMillis();
    }

    /** Releases the slot's lane, which it has not used. */
    void releaseLane(int slot) {
        slots.computeIfPresent(slot,
                (number, existing) -> existing.getFailedTaskId().isEmpty() && !existing.getOnProbation()
                        ? null
                        : existing.clearStartedClockMillis().clearDeadlineClockMillis().clearOrder()
                                .clearOrderReason().clearWithoutNode().clearExcluded());
    }

    /** Makes a slot wait for a lane again. Its failures stay recorded. */
    void requeue(int slot) {
        getOrCreate(slot).clearStartedClockMillis().clearSettledClockMillis().clearGood().clearDeadlineClockMillis()
                .clearOrder().clearOrderReason().clearWithoutNode().clearExcluded();
    }

    /** Requeues the slots that have been given a lane. Omitted slots stay finished. */
    void requeueStarted() {
        slots.keySet().stream().filter(this::started).toList().forEach(this::requeue);
    }

    /**
     * Marks the slot as settled, because its new task is healthy or has been given up on. The monitoring period
     * restarts from this time.
     */
    void settle(SlotProgress.Builder slot, long atMillis, UpdatePolicy policy) {
        slot.setSettledClockMillis(Math.max(1, atMillis));
        monitorUntil(atMillis + policy.finalMonitorMillis());
    }

    /** Keeps the rollout from completing before the given time. */
    void monitorUntil(long untilMillis) {
        rollout.setWatchUntilClockMillis(Math.max(rollout.getWatchUntilClockMillis(), untilMillis));
    }

    /**
     * Records progress by restarting the progress deadline, which excludes the policy's delay and the time for draining
     * connections. A no-op while the rollout is paused, because no deadline runs then.
     */
    void recordProgress(long atMillis, UpdatePolicy policy) {
        recordWaitUntil(atMillis + policy.delayMillis(), policy);
    }

    /** Restarts the progress deadline at the end of an intended wait. */
    void recordWaitUntil(long endMillis, UpdatePolicy policy) {
        if (rollout.getProgressDeadlineClockMillis() == 0) {
            return;
        }
        rollout.setProgressDeadlineClockMillis(
                Math.max(rollout.getProgressDeadlineClockMillis(), policy.progressDeadline(endMillis)));
    }

    /** Extends the progress deadline by the time since {@code sinceMillis}, but no further than progress would. */
    void excludeFromDeadline(long sinceMillis, long nowMillis, UpdatePolicy policy) {
        long extended = rollout.getProgressDeadlineClockMillis() + nowMillis - sinceMillis;
        recordProgress(nowMillis, policy);
        rollout.setProgressDeadlineClockMillis(Math.min(rollout.getProgressDeadlineClockMillis(), extended));
    }

    /** Returns the state time at which the last slot settled; 0 if none has. */
    long lastSettledMillis() {
        return entries().mapToLong(SlotProgressOrBuilder::getSettledClockMillis).max().orElse(0);
    }

    int failureCount() {
        return (int) entries().filter(slot -> !slot.getFailedTaskId().isEmpty()).count();
    }

    private Stream<SlotProgressOrBuilder> entries() {
        return Stream.concat(finished.stream(), slots.values().stream());
    }

    Rollout build() {
        List<SlotProgress> ordered = new ArrayList<>(finished.size() + slots.size());
        int next = 0;
        for (SlotProgress.Builder slot : slots.values()) {
            while (next < finished.size() && finished.get(next).getSlot() < slot.getSlot()) {
                ordered.add(finished.get(next++));
            }
            ordered.add(slot.build());
        }
        ordered.addAll(finished.subList(next, finished.size()));
        return rollout.clearSlots().addAllSlots(ordered).build();
    }
}
