package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.Eviction;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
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
        Map<String, NamedObject> next = new TreeMap<>();
        Set<SlotId> slots = new TreeSet<>();
        for (Task task : changed.tasksIn(state)) {
            if (!LocalVolumes.of(state, task).isEmpty() && slots.add(new SlotId(task.getServiceId(), task.getSlot()))) {
                note(state, task.getServiceId(), task.getSlot(), next);
            }
        }
        if (!slots.isEmpty() || !changed.services().isEmpty() || !changed.nodes().isEmpty()) {
            settle(state, next);
        }
        for (NamedObject volume : toLookAt(state, changed)) {
            NamedObject known = next.getOrDefault(volume.getName(), volume);
            next.put(volume.getName(), VolumeRecords.keeping(known, holder -> counts(state, holder)));
        }
        Plan.Draft plan = new Plan.Draft();
        next.forEach((name, volume) -> put(state, volume, plan));
        return plan.build();
    }

    /** Records the volumes of one slot. Of several started tasks the newest counts, because it takes over. */
    private static void note(ClusterState state, String serviceId, int slot, Map<String, NamedObject> next) {
        Map<String, Task> users = new TreeMap<>();
        for (Task task : state.tasksOfSlot(serviceId, slot)) {
            if (hasStarted(task) && TaskStates.wanted(task) && !EffectiveTaskState.lost(state, task)) {
                LocalVolumes.of(state, task).forEach(volume -> users.put(volume, task));
            }
        }
        users.forEach((name, task) -> noteUse(state, name, task, next));
        for (Task task : state.tasksOfSlot(serviceId, slot)) {
            if (TaskStates.wanted(task) && !EffectiveTaskState.lost(state, task) && !hasStarted(task)) {
                noteStart(state, task, next);
            }
        }
    }

    /** Records that the task's slot has its data on the task's node. */
    static void noteUse(ClusterState state, String volume, Task task, Map<String, NamedObject> next) {
        next.put(volume, VolumeRecords.with(known(state, volume, task, next), task.getNodeId(),
                DataLocator.slotOf(task), service -> state.service(service).isEmpty()));
    }

    private static void noteStart(ClusterState state, Task task, Map<String, NamedObject> next) {
        SlotKey slot = DataLocator.slotOf(task);
        for (String name : LocalVolumes.of(state, task)) {
            if (task.getStatus().getState() == TaskState.TASK_STATE_STARTING) {
                next.put(name, VolumeRecords.starting(known(state, name, task, next), task.getNodeId(), slot));
            } else if (task.getStatus().getState() == TaskState.TASK_STATE_FAILED && !mayOthersHaveWritten(state, task)
                    && state.objectNamed(NamedObject.KindCase.VOLUME, name).isPresent()) {
                next.put(name, VolumeRecords.notStarted(known(state, name, task, next), task.getNodeId(), slot));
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

    private static NamedObject known(ClusterState state, String volume, Task user, Map<String, NamedObject> next) {
        return Optional.ofNullable(next.get(volume))
                .or(() -> state.objectNamed(NamedObject.KindCase.VOLUME, volume))
                .orElseGet(() -> VolumeRecords.begin(volume, ExpandedSpec.of(state, user)));
    }

    /** For a failed task, older agents indicate only by an exit code that it had started. */
    private static boolean hasStarted(Task task) {
        TaskStatus status = task.getStatus();
        return switch (status.getState()) {
            case TASK_STATE_RUNNING, TASK_STATE_COMPLETE -> true;
            case TASK_STATE_FAILED -> status.getRunningClockMillis() > 0 || status.getContainer().getStarted()
                    || status.getContainer().getExitCode() != 0;
            default -> false;
        };
    }

    /**
     * Clears the release of slots that have finished moving, or that stay after all, for example because an update was
     * reverted.
     */
    private static void settle(ClusterState state, Map<String, NamedObject> next) {
        for (NamedObject volume : state.objects(NamedObject.KindCase.VOLUME)) {
            for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
                for (SlotKey released : holder.getReleasedSlotsList()) {
                    if (!moves(state, Slot.of(state, new SlotId(released.getServiceId(), released.getSlot())))) {
                        next.put(volume.getName(),
                                VolumeRecords.settled(next.getOrDefault(volume.getName(), volume), released));
                    }
                }
            }
        }
    }

    /** True if a task of the slot is waiting for a node or is about to be replaced. */
    private static boolean moves(ClusterState state, Slot slot) {
        List<Task> wanted = slot.wanted();
        return wanted.size() > 1 || wanted.stream()
                .anyMatch(task -> EffectiveTaskState.unassigned(task) || Eviction.due(state, task) || state
                        .service(task.getServiceId())
                        .filter(service -> !new CurrentSpec(state, service).clean(task))
                        .isPresent());
    }

    /**
     * Returns the changed volumes, or all volumes if a node was removed, because any of them may have been on that
     * node.
     */
    private static List<NamedObject> toLookAt(ClusterState state, Changes changed) {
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
    private static boolean counts(ClusterState state, VolumeHolder holder) {
        return state.node(holder.getNodeId()).isPresent() || (!holder.getRemovedNodeName().isEmpty()
                && !holder.getDeleting() && VolumeRecords.users(holder).findAny().isPresent());
    }

    private static void put(ClusterState state, NamedObject volume, Plan.Draft plan) {
        Optional<NamedObject> known = state.object(volume.getId());
        if (volume.getVolume().getHoldersCount() == 0) {
            known.ifPresent(object -> plan.removeObject(object.getId()));
        } else if (!known.equals(Optional.of(volume))) {
            plan.put(volume);
        }
    }
}
