package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.planning.rollout.SlotTimeline;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The progress of one slot in a rollout.
 *
 * @param newTask the newest task that is desired, matches the current spec and has not terminated
 */
record SlotView(Slot slot, Optional<Task> newTask, boolean dirty, Optional<SlotProgress> progress,
        SlotTimeline timeline, long nowMillis) {

    /** Returns the views of all slots of a service, sorted by number. */
    static List<SlotView> allOf(ClusterState state, Service service, Rollout rollout, SlotTimeline.Rules timing,
            long nowMillis) {
        CurrentSpec target = new CurrentSpec(state, service);
        Map<Integer, SlotProgress> progress = new HashMap<>();
        rollout.getSlotsList().forEach(slot -> progress.put(slot.getSlot(), slot));
        return Slot.existingOf(state, service.getId())
                .stream()
                .map(slot -> of(state, target, slot, Optional.ofNullable(progress.get(slot.number())), timing,
                        nowMillis))
                .toList();
    }

    private static SlotView of(ClusterState state, CurrentSpec target, Slot slot, Optional<SlotProgress> progress,
            SlotTimeline.Rules timing, long nowMillis) {
        List<Task> desired = slot.desiredTasks();
        Optional<Task> newTask = desired.stream()
                .filter(task -> target.isUpToDate(task) && EffectiveTaskState.fillsSlot(state, task))
                .reduce((older, newer) -> newer);
        boolean dirty = desired.isEmpty()
                ? slot.lastDesired().filter(last -> !target.isUpToDate(last)).isPresent()
                : desired.stream().anyMatch(task -> !target.isUpToDate(task));
        SlotTimeline timeline = timing.timelineOf(
                progress.orElseGet(() -> SlotProgress.newBuilder().setSlot(slot.number()).build()), newTask);
        return new SlotView(slot, newTask, dirty, progress, timeline, nowMillis);
    }

    /**
     * True if the slot runs the current spec and is healthy, on the first attempt or after a failure, or if its task is
     * up to date and has terminated permanently.
     */
    boolean isDone() {
        return !isUnfinished() && (slot.desiredTasks().isEmpty() || newTask.filter(this::isHealthy).isPresent());
    }

    private boolean isHealthy(Task task) {
        boolean recordedHealthy = progress.filter(SlotView::hasStarted).map(SlotProgress::getGood).orElse(true);
        return TaskStates.isAvailable(task) && !timeline.failsCheck()
                && (recordedHealthy || timeline.healthyAt() <= nowMillis);
    }

    /** True if the new task is healthy, and the old task keeps serving, usually for a share stage. */
    boolean retainsOldTask() {
        return dirty && newTask.isPresent() && progress.filter(SlotProgress::getGood).isPresent();
    }

    /** True if the rollout has not finished with the slot. */
    boolean isUnfinished() {
        return dirty || isInProgress();
    }

    boolean isInProgress() {
        return progress.filter(SlotView::hasLane).isPresent();
    }

    boolean isStartFirst() {
        return progress.filter(entry -> entry.getOrder() == UpdateConfig.Order.START_FIRST).isPresent();
    }

    static boolean hasLane(SlotProgress entry) {
        return hasStarted(entry) && entry.getSettledClockMillis() == 0;
    }

    /** True if the slot must be replaced and its replacement has not started. */
    boolean isPending() {
        return dirty && progress.filter(SlotView::hasStarted).isEmpty();
    }

    private static boolean hasStarted(SlotProgress entry) {
        return entry.getStartedClockMillis() > 0;
    }

    /** True if the new task has no node or waits for a slow stop, so that its start time is unpredictable. */
    boolean isStuck() {
        return isInProgress() && (newTask.filter(EffectiveTaskState::isUnassigned).isPresent()
                || timeline.awaitedStop().filter(stop -> stop.isSlow(nowMillis)).isPresent());
    }
}
