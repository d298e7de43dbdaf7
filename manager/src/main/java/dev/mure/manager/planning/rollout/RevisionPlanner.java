package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.ImageVolumes;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Records facts about a service's current revision: the image digest that its tag resolved to when it was first
 * prepared, and whether the revision is stable.
 *
 * <p>A revision becomes stable when no rollout is in progress or paused, and all slots have run it concurrently for the
 * update's monitor time or have completed successfully with it. This includes a service's first revision, which no
 * rollout introduced. Slots that wait for a node are left out, provided that one slot remains. The time at which all slots first ran the revision is recorded too, without the stable flag, so
 * that a rollback can target a revision that ran if none is stable. A revision that has failed most of its requests
 * waits for the end of its traffic watch, and one that has failed nearly all until it serves them.
 */
public final class RevisionPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        Map<String, List<Slot>> slots =
                changed.slotsIn(state).stream().collect(Collectors.groupingBy(slot -> slot.id().serviceId()));
        for (Service service : changed.affectedServicesIn(state)) {
            Optional<Revision> current = state.currentRevision(service);
            if (service.getRemoved() || current.isEmpty()) {
                continue;
            }
            List<Slot> changedSlots = slots.getOrDefault(service.getId(), List.of());
            Revision.Builder next = current.get().toBuilder();
            if (current.get().getImageDigest().isEmpty()) {
                reportedDigest(changedSlots, current.get()).ifPresent(next::setImageDigest);
            }
            if (current.get().getImageDetails().getVolumesCount() == 0) {
                reportedVolumes(state, changedSlots, current.get()).ifPresent(
                        paths -> next.getImageDetailsBuilder().addAllVolumes(paths).clearConfigurationUnknown());
            }
            // A timeout removes the pending slots of a global job, and the others may all have completed.
            if (!current.get().getStable() && current.get().getFailedRequests().isEmpty() && isIdle(state, service)
                    && !RunTimers.hasTimedOut(state, service)) {
                markIfStable(state, service, next, nowMillis, plan);
            }
            Revision updated = next.build();
            if (!updated.equals(current.get())) {
                plan.put(updated);
            }
            if (updated.getStable() && !updated.getRejected()) {
                // A rejected release was deployed again, and works.
                RevisionMarks.setRejected(state, updated, false).forEach(plan::put);
            }
        }
        return plan.build();
    }

    private static Optional<String> reportedDigest(List<Slot> slots, Revision revision) {
        return slots.stream()
                .flatMap(slot -> slot.tasks().stream())
                .filter(task -> task.getRevision() == revision.getNumber())
                .map(task -> task.getStatus().getContainer().getImageDigest())
                .filter(digest -> !digest.isEmpty())
                .findFirst();
    }

    /**
     * Returns the image's volumes as a task reported them, for an image that could not be inspected before its first
     * task. That there are none matters only to the classes of mounts.
     */
    private static Optional<List<String>> reportedVolumes(ClusterState state, List<Slot> changedSlots,
            Revision revision) {
        boolean awaited = revision.getMountClassesCount() > 0 && !ImageVolumes.areKnown(revision);
        // A task may have reported while another revision was current.
        return (awaited
                ? state.tasksOfService(revision.getServiceId()).stream()
                : changedSlots.stream().flatMap(slot -> slot.tasks().stream()))
                .filter(task -> task.getRevision() == revision.getNumber())
                .map(Task::getStatus)
                .filter(status -> status.getContainer().getImageVolumesCount() > 0 || (awaited && isPrepared(status)))
                .<List<String>>map(status -> status.getContainer().getImageVolumesList())
                .findFirst();
    }

    private static boolean isPrepared(TaskStatus status) {
        return !TaskStates.isBefore(status.getState(), TaskState.TASK_STATE_READY)
                && !TaskStates.isBefore(TaskState.TASK_STATE_RUNNING, status.getState());
    }

    private static boolean isIdle(ClusterState state, Service service) {
        Optional<Rollout> rollout = state.rollout(service.getId());
        return rollout.filter(existing -> existing.getToRevision() != service.getRevision()
                || RolloutStates.isUnfinished(existing)
                || TrafficWatches.withholdsStability(service, existing)).isEmpty();
    }

    private static void markIfStable(ClusterState state, Service service, Revision.Builder revision,
            long nowMillis, Plan.Builder plan) {
        CurrentSpec current = new CurrentSpec(state, service);
        // Fast path: usually one of the last slots is not running yet, and there may be thousands of others.
        for (int number : state.slotIndex(service.getId()).unsteady().reversed()) {
            Slot slot = Slot.of(state, new SlotId(service.getId(), number));
            if (slot.exists() && lastStart(state, current, List.of(slot)).isEmpty()
                    && !PassedSlots.waitsForNode(state, service, slot)) {
                return;
            }
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        long desiredSlots = service.hasReplicated() ? service.getReplicated().getReplicas() : slots.size();
        List<Slot> witnesses = slots.stream().filter(slot -> !PassedSlots.waitsForNode(state, service, slot)
                || lastStart(state, current, List.of(slot)).isPresent()).toList();
        OptionalLong lastStart = lastStart(state, current, witnesses);
        if (witnesses.isEmpty() || slots.size() != desiredSlots || lastStart.isEmpty()) {
            return;
        }
        long stableAt =
                lastStart.getAsLong() + UpdatePolicy.of(service, service.getUpdate(), slots.size()).monitorMillis();
        if (nowMillis < stableAt) {
            plan.wakeAt(TimerKey.service(service.getId()), stableAt);
            boolean anyStable = state.revisionsOf(service.getId()).stream()
                    .anyMatch(other -> other.getStable() && !other.getRejected());
            if (!anyStable && !revision.hasStableAt()) {
                revision.setStableAt(StateTime.wallTime(state, nowMillis));
            }
        } else {
            revision.setStable(true).setStableAt(StateTime.wallTime(state, nowMillis));
        }
    }

    /**
     * Returns the time at which the last slot started running the current spec; empty if a slot neither runs that spec
     * nor has completed it.
     */
    private static OptionalLong lastStart(ClusterState state, CurrentSpec current, List<Slot> slots) {
        long last = 0;
        for (Slot slot : slots) {
            Optional<Task> currentTask = slot.tasks()
                    .stream()
                    .filter(task -> EffectiveTaskState.fillsSlot(state, task) && TaskStates.isRunning(task))
                    .filter(task -> current.isUpToDate(task) && !TaskStates.failsCheck(task))
                    .findFirst()
                    .or(() -> completedTask(state, current, slot));
            if (currentTask.isEmpty()) {
                return OptionalLong.empty();
            }
            last = Math.max(last, currentTask.get().getStatus().getRunningClockMillis());
        }
        return OptionalLong.of(last);
    }

    private static Optional<Task> completedTask(ClusterState state, CurrentSpec current, Slot slot) {
        return slot.desiredTasks().isEmpty()
                ? slot.lastDesired()
                        .filter(task -> EffectiveTaskState.hasSucceeded(state, task) && current.isUpToDate(task))
                : Optional.empty();
    }
}
