package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.OneOff;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeHolder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records the node on which each slot ran with a node-local volume, and prunes the records of removed nodes that no
 * slot waits for.
 *
 * <p>A starting task counts too, until it is known to have failed to start, because its node may go down before the
 * task is observed running. A terminated task counts only while it is still desired, that is, until the restart policy
 * has handled it: later it would be impossible to determine whether its volume was released meanwhile.
 */
public final class VolumePlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Map<String, NamedObject> updated = new TreeMap<>();
        Set<SlotId> slots = new TreeSet<>();
        for (Task task : changed.tasksIn(state)) {
            Optional<Service> run = state.service(task.getServiceId()).filter(Service::hasOneOff);
            if (run.isPresent()) {
                recordRun(state, run.get().getOneOff(), task, updated);
            } else if (!LocalVolumes.of(state, task).isEmpty()
                    && slots.add(new SlotId(task.getServiceId(), task.getSlot()))) {
                recordSlot(state, task.getServiceId(), task.getSlot(), updated);
            }
        }
        // Any task can end a move, because a slot's new task may no longer mount the volume.
        if (!changed.tasks().isEmpty() || !changed.services().isEmpty() || !changed.nodes().isEmpty()) {
            clearReleases(state, updated);
        }
        for (NamedObject volume : volumesToReconcile(state, changed)) {
            NamedObject recorded = updated.getOrDefault(volume.getName(), volume);
            updated.put(volume.getName(), VolumeRecords.retainHolders(recorded, holder -> isRetained(state, holder)));
        }
        if (!changed.services().isEmpty() || !changed.objects().isEmpty()) {
            state.objects(NamedObject.KindCase.VOLUME).stream()
                    .filter(volume -> volume.getVolume().getHoldersCount() == 0)
                    .forEach(volume -> updated.putIfAbsent(volume.getName(), volume));
        }
        Plan.Builder plan = new Plan.Builder();
        updated.forEach((name, volume) -> put(state, volume, plan));
        return plan.build();
    }

    /** A one-off task owns no data. A volume that it is the first to use belongs to its origin, which must find it. */
    private static void recordRun(ClusterState state, OneOff run, Task task, Map<String, NamedObject> updated) {
        if (TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING)
                || task.getStatus().getContainer().getId().isEmpty() || state.node(task.getNodeId()).isEmpty()) {
            return;
        }
        SlotKey origin = SlotKey.newBuilder().setServiceId(run.getServiceId()).setSlot(run.getSlot()).build();
        for (String name : LocalVolumes.of(state, task)) {
            if (ExcludedCopies.recordWithHolders(state, name).isEmpty()) {
                updated.put(name, VolumeRecords.with(recordOf(state, name, task, updated), task.getNodeId(), origin,
                        service -> state.service(service).isEmpty()));
            }
        }
    }

    /** Records the volumes of one slot. Of several started tasks the newest counts, because it takes over. */
    private static void recordSlot(ClusterState state, String serviceId, int slot, Map<String, NamedObject> updated) {
        Map<String, Task> users = new TreeMap<>();
        for (Task task : state.tasksOfSlot(serviceId, slot)) {
            if (hasStarted(task)) {
                volumesToRecord(state, task).forEach(volume -> users.put(volume, task));
            }
        }
        users.forEach((name, task) -> recordUse(state, name, task, updated));
        for (Task task : state.tasksOfSlot(serviceId, slot)) {
            if (!hasStarted(task)) {
                recordStart(state, task, updated);
            }
        }
    }

    /**
     * Returns the volumes whose records must reflect the task's status. A delayed report may arrive after the task's
     * node was marked down. It counts only if it is newer than the record, so that an old status never undoes a release.
     */
    private static List<String> volumesToRecord(ClusterState state, Task task) {
        if (!TaskStates.isDesired(task) || state.node(task.getNodeId()).isEmpty()) {
            return List.of();
        }
        List<String> volumes = LocalVolumes.of(state, task).stream()
                .filter(volume -> VolumeRecords.holder(state, volume, task.getNodeId())
                        .filter(VolumeHolder::getOutdated).isEmpty())
                .toList();
        return EffectiveTaskState.isLost(state, task)
                ? volumes.stream().filter(volume -> task.getStatus().getVersion() > versionOf(state, volume)).toList()
                : volumes;
    }

    private static long versionOf(ClusterState state, String volume) {
        return state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                .map(object -> object.getMeta().getVersion())
                .orElse(0L);
    }

    /** Records that the task's slot has its data on the task's node. */
    static void recordUse(ClusterState state, String volume, Task task, Map<String, NamedObject> updated) {
        // A stand-in has no service id. It stays for a task that came to the node only by chance.
        updated.put(volume, VolumeRecords.with(recordOf(state, volume, task, updated), task.getNodeId(),
                VolumeRecords.slotOf(task), service -> service.isEmpty()
                        ? DataLocator.followsItsData(state, task)
                        : state.service(service).isEmpty()));
    }

    private static void recordStart(ClusterState state, Task task, Map<String, NamedObject> updated) {
        SlotKey slot = VolumeRecords.slotOf(task);
        for (String name : volumesToRecord(state, task)) {
            if (task.getStatus().getState() == TaskState.TASK_STATE_STARTING) {
                updated.put(name,
                        VolumeRecords.withStarting(recordOf(state, name, task, updated), task.getNodeId(), slot));
            } else if (task.getStatus().getState() == TaskState.TASK_STATE_FAILED && !mayOthersHaveWritten(state, task)
                    && state.objectNamed(NamedObject.KindCase.VOLUME, name).isPresent()) {
                updated.put(name,
                        VolumeRecords.withFailedStart(recordOf(state, name, task, updated), task.getNodeId(), slot));
            }
        }
    }

    /**
     * True if another task of the slot may have written on the same node, in which case the existing record may stem
     * from that task.
     */
    private static boolean mayOthersHaveWritten(ClusterState state, Task task) {
        return state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> !other.getId().equals(task.getId()) && other.getNodeId().equals(task.getNodeId()))
                .anyMatch(other -> hasStarted(other)
                        || other.getStatus().getState() == TaskState.TASK_STATE_STARTING
                        || other.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN);
    }

    private static NamedObject recordOf(ClusterState state, String volume, Task user,
            Map<String, NamedObject> updated) {
        return Optional.ofNullable(updated.get(volume))
                .or(() -> state.objectNamed(NamedObject.KindCase.VOLUME, volume))
                .orElseGet(() -> VolumeRecords.create(volume, ExpandedSpec.of(state, user)));
    }

    private static boolean hasStarted(Task task) {
        TaskStatus status = task.getStatus();
        return switch (status.getState()) {
            case TASK_STATE_RUNNING, TASK_STATE_COMPLETE -> true;
            case TASK_STATE_FAILED -> status.getRunningClockMillis() > 0 || status.getContainer().getStarted();
            default -> false;
        };
    }

    /**
     * Clears the release of slots that have finished moving, or that stay after all, for example because an update was
     * reverted.
     */
    private static void clearReleases(ClusterState state, Map<String, NamedObject> updated) {
        for (NamedObject volume : state.objects(NamedObject.KindCase.VOLUME)) {
            for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
                for (SlotKey released : holder.getReleasedSlotsList()) {
                    if (!isMoving(state, Slot.of(state, new SlotId(released.getServiceId(), released.getSlot())))) {
                        updated.put(volume.getName(),
                                VolumeRecords.clearRelease(updated.getOrDefault(volume.getName(), volume), released));
                    }
                }
            }
        }
    }

    /** True if a task of the slot is waiting for a node, is gated or is about to be replaced. */
    private static boolean isMoving(ClusterState state, Slot slot) {
        List<Task> desired = slot.desiredTasks();
        return desired.size() > 1 || desired.stream()
                .anyMatch(task -> EffectiveTaskState.isUnassigned(task)
                        || task.getDesired().getState() == TaskState.TASK_STATE_READY
                        || Eviction.isDue(state, task) || isOutdated(state, task));
    }

    private static boolean isOutdated(ClusterState state, Task task) {
        return state.service(task.getServiceId())
                .filter(service -> !new CurrentSpec(state, service).isUpToDate(task))
                .isPresent();
    }

    /**
     * Returns the changed volumes, or all volumes if a node was removed, because any of them may have been on that
     * node.
     */
    private static List<NamedObject> volumesToReconcile(ClusterState state, Changes changed) {
        return changed.nodes().stream().anyMatch(node -> state.node(node).isEmpty())
                ? state.objects(NamedObject.KindCase.VOLUME)
                : changed.objects()
                        .stream()
                        .map(state::object)
                        .flatMap(Optional::stream)
                        .filter(NamedObject::hasVolume)
                        .toList();
    }

    /**
     * True if the holder is retained. The holder of a removed node is retained as long as a slot waits for its data.
     */
    private static boolean isRetained(ClusterState state, VolumeHolder holder) {
        return state.node(holder.getNodeId()).isPresent() || (!holder.getRemovedNodeName().isEmpty()
                && !holder.getDeleting() && VolumeRecords.users(holder).findAny().isPresent());
    }

    private static void put(ClusterState state, NamedObject volume, Plan.Builder plan) {
        Optional<NamedObject> recorded = state.object(volume.getId());
        if (volume.getVolume().getHoldersCount() == 0 && !ExcludedCopies.awaitsFirstUse(state, volume)) {
            recorded.ifPresent(object -> plan.removeObject(object.getId()));
        } else if (!recorded.equals(Optional.of(volume))) {
            plan.put(volume);
        }
    }
}
