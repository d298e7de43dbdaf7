package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.WrittenData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.SlotProgressOrBuilder;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The slots that an update starts before its release has proved itself. Their new tasks must run for a short time before
 * further running tasks are replaced, so that a release that crashes early costs one batch at most.
 */
final class FirstBatch {

    private static final long MAX_WAIT_MILLIS = 5_000;

    private final long waitMillis;
    /** The state time at which some slot has been healthy for the whole wait. */
    private final long provenAtMillis;

    FirstBatch(Rollout rollout) {
        boolean waits = RolloutStates.isUnfinishedUpdate(rollout)
                && StateTime.millis(rollout.getPolicy().getMinHealthy()) == 0;
        waitMillis = waits ? Math.min(MinHealthy.monitorMillis(rollout.getPolicy()), MAX_WAIT_MILLIS) : 0;
        provenAtMillis = rollout.getSlotsList().stream().filter(SlotProgress::getGood)
                .mapToLong(slot -> slot.getSettledClockMillis() + waitMillis).min().orElse(Long.MAX_VALUE);
    }

    /**
     * The places in the first batch, which has one per lane.
     *
     * @param nextFreeAt the time at which another becomes free, or {@link SlotTimeline#UNKNOWN}
     */
    record Places(int free, long nextFreeAt) {}

    /** Returns the places that the counted slots leave, because their new tasks have yet to prove themselves. */
    static Places places(RoundContext round, Predicate<SlotTransition> counted) {
        List<Long> takenUntil = round.transitions().stream().filter(counted)
                .map(transition -> round.timelineOf(transition).inFirstBatchUntil())
                .filter(until -> until > round.nowMillis()).sorted().toList();
        return new Places(round.policy().lanes() - takenUntil.size(),
                takenUntil.isEmpty() ? SlotTimeline.UNKNOWN : takenUntil.getFirst());
    }

    /** Returns how long the slot's new task must run; 0 if the slot is not in the first batch, or nothing waits. */
    long waitMillis(SlotProgressOrBuilder slot) {
        long started = slot.getStartedClockMillis();
        return started > 0 && started < provenAtMillis ? waitMillis : 0;
    }

    /** Returns the state time until which a healthy slot's lane is closed to running slots; 0 if it is not closed. */
    long closesLaneUntil(SlotProgressOrBuilder slot, Optional<Task> newTask) {
        if (!slot.getGood() || waitMillis(slot) == 0) {
            return 0;
        }
        long runningSince = newTask.filter(TaskStates::isRunning)
                .map(task -> task.getStatus().getRunningClockMillis()).orElse(Long.MAX_VALUE);
        // A later restart or eviction does not begin the wait again.
        return Math.min(runningSince, slot.getSettledClockMillis()) + waitMillis;
    }

    /** Returns the state time until which an old task stays alongside the running new task; 0 if none has to. */
    long keepsOldTaskUntil(ClusterState state, SlotProgressOrBuilder slot, Task newTask) {
        if (waitMillis(slot) == 0 || !canKeepOldTask(state, newTask)) {
            return 0;
        }
        return newTask.getStatus().getRunningClockMillis() + waitMillis;
    }

    /** True if an old task runs alongside the new one, and the two write no common data. */
    static boolean canKeepOldTask(ClusterState state, Task newTask) {
        Optional<Task> old = MinHealthy.taskAlongside(state, newTask);
        return old.isPresent() && !WrittenData.isWrittenByBoth(state, old.get(), newTask);
    }
}
