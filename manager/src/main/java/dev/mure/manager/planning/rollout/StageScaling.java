package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps scaling from bypassing the stages of an update: added slots get the old revision, and the slots that remain
 * include both revisions.
 */
public final class StageScaling {

    private StageScaling() {}

    /**
     * Returns the revision for the slots that a scale-up adds. While a stage is ahead that is the old revision, provided
     * that it worked; the rollout then updates as many slots as the stage needs.
     */
    public static long revisionOfNewSlots(ClusterState state, Service service) {
        return nextStage(state, service).flatMap(_ -> state.rollout(service.getId()))
                .flatMap(rollout -> state.revision(service.getId(), rollout.getFromRevision()))
                .filter(old -> old.hasStableAt() && !old.getRejected() && RollbackTargets.isRunnable(state, old))
                .map(Revision::getNumber)
                .orElse(service.getRevision());
    }

    /**
     * Returns the slots that a scale-down must keep: those with which the remaining replicas run both revisions in the
     * proportion of the next stage. A single replica keeps the old revision.
     *
     * @param slots all slots, those to keep by other criteria first
     */
    public static Set<Integer> slotsToKeep(ClusterState state, Service service, List<Slot> slots) {
        Optional<Stage> stage = nextStage(state, service);
        int replicas = service.getReplicated().getReplicas();
        if (stage.isEmpty() || replicas == 0) {
            return Set.of();
        }
        CurrentSpec current = new CurrentSpec(state, service);
        int newLeft = Math.min(stage.get().slots(), replicas - 1);
        int oldLeft = replicas - newLeft;
        Set<Integer> kept = new HashSet<>();
        for (Slot slot : slots) {
            List<Task> running = slot.tasks().stream()
                    .filter(task -> TaskStates.isAvailable(task) && EffectiveTaskState.fillsSlot(state, task))
                    .toList();
            boolean runsOld = !running.stream().allMatch(current::isUpToDate);
            if (runsOld && oldLeft > 0) {
                oldLeft--;
                kept.add(slot.number());
            } else if (!runsOld && !running.isEmpty() && newLeft > 0) {
                newLeft--;
                kept.add(slot.number());
            }
        }
        return Collections.unmodifiableSet(kept);
    }

    /** True if an update waits at a stage by number of slots, but scaling has left it no new task to check. */
    public static boolean hasLostStage(ClusterState state, Rollout rollout) {
        return RolloutStates.isPausedAtStage(rollout) && RolloutStates.isUnfinishedUpdate(rollout)
                && RolloutStates.remainingShares(rollout).isEmpty()
                && rollout.getSlotsList().stream().noneMatch(slot -> slot.getStartedClockMillis() > 0)
                && state.tasksOfService(rollout.getServiceId()).stream()
                        .noneMatch(task -> TaskStates.isDesired(task) && task.getRevision() == rollout.getToRevision());
    }

    /** Returns the stage of the service's policy at which its update waits, or will wait, with the new replica count. */
    private static Optional<Stage> nextStage(ClusterState state, Service service) {
        Optional<Rollout> update = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision()
                        && RolloutStates.isUnfinishedUpdate(rollout));
        if (update.isEmpty()) {
            return Optional.empty();
        }
        // A global service asks before it adds a slot.
        int replicas =
                service.hasGlobal() ? Slot.count(state, service.getId()) + 1 : service.getReplicated().getReplicas();
        return Stage.upcoming(update.get(), update.get().getPolicy(), replicas).stream()
                .filter(stage -> stage.cause() != PauseCause.PAUSE_CAUSE_STEP)
                .filter(stage -> stage.holdsUp(replicas) || RolloutStates.isPaused(update.get()))
                .findFirst();
    }
}
