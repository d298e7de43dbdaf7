package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the replicas of a service off each other's {@linkplain MountClasses exclusive} data. A task holds its data from
 * its assignment until it has terminated, also on a node that is down. An instance serves one round of the scheduler.
 *
 * <p>An import is exempt: it places the replicas as the swarm had them.
 */
public final class ExclusiveReplicas {

    /**
     * The reason why a task gets no node at all.
     *
     * @param other a task of the slot that has the data
     */
    public record Wait(Task other, MountedData data) {}

    private final ClusterState state;
    private final Map<String, Map<MountedData, List<Task>>> holdersByService = new HashMap<>();
    private final Map<String, Optional<Task>> firstByService = new HashMap<>();
    private final Map<String, List<Mount>> mountsByRevision = new HashMap<>();

    public ExclusiveReplicas(ClusterState state) {
        this.state = state;
    }

    /** Returns the exclusive mounts whose source is the same for all slots. */
    public static List<Mount> commonMounts(ClusterState state, Service service, Revision revision) {
        return MountClasses.exclusive(state, service, revision).stream()
                .filter(mount -> !LocalVolumes.isPerSlot(mount.getSource())).toList();
    }

    /** True if the service asks for at most one task on a node. */
    public static boolean runsOncePerNode(Service service, Revision revision) {
        return service.hasGlobal() || revision.getTask().getPlacement().getMaxReplicas() == 1;
    }

    /** True if live tasks of two slots write the same data at the source of this mount. */
    public static boolean shareNow(ClusterState state, Service service, Mount mount) {
        Map<MountedData, Integer> slots = new HashMap<>();
        for (Task task : state.tasksOfService(service.getId())) {
            if (TaskStates.isLive(task)) {
                MountedData data = MountedData.of(state, task, mount, task.getNodeId());
                if (MountedData.writtenBy(state, task, task.getNodeId()).contains(data)
                        && slots.computeIfAbsent(data, _ -> task.getSlot()) != task.getSlot()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** True if other replicas can keep the task off a node. */
    public boolean restricts(Task task) {
        return !mountsOf(task).isEmpty();
    }

    /** Returns a wait if another slot holds the task's shared storage, or the task is a replica too many. */
    public Optional<Wait> waitOf(Task task) {
        for (Mount mount : mountsOf(task)) {
            Service service = state.service(task.getServiceId()).orElseThrow();
            MountedData data = MountedData.of(state, task, mount, task.getOnlyNodeId());
            Optional<Task> other = MountedData.isSameOnAllNodes(state, service, mount)
                    ? otherHolder(task, data)
                    : Optional.empty();
            if (other.isEmpty() && isExtra(service, task)) {
                other = firstByService.computeIfAbsent(service.getId(), this::firstReplica)
                        .filter(first -> first.getSlot() != task.getSlot());
            }
            if (other.isPresent()) {
                return Optional.of(new Wait(other.get(), data));
            }
        }
        return Optional.empty();
    }

    /** Returns, for example, {@code only one task may write volume pg, and db.1 has it}. */
    public String describe(Wait wait) {
        return "only one task may write " + wait.data().describe() + ", and "
                + state.service(wait.other().getServiceId()).orElseThrow().getName() + '.' + wait.other().getSlot()
                + " has it";
    }

    /** True if another slot holds the exclusive data that the task would have on the node. */
    public boolean isTaken(Task task, String nodeId) {
        return mountsOf(task).stream()
                .anyMatch(mount -> otherHolder(task, MountedData.of(state, task, mount, nodeId)).isPresent());
    }

    public void recordPlacement(Task task, String nodeId) {
        if (restricts(task) || holdersByService.containsKey(task.getServiceId())) {
            add(holdersByService.computeIfAbsent(task.getServiceId(), this::findHolders), task, nodeId);
        }
    }

    /** A further replica would start on an empty copy that nobody has asked for. One that has had a node keeps its copy. */
    private boolean isExtra(Service service, Task task) {
        return !runsOncePerNode(service, state.revision(service.getId(), task.getRevision()).orElseThrow())
                && state.tasksOfSlot(service.getId(), task.getSlot()).stream().noneMatch(this::hasHadData);
    }

    /** Returns a task of the lowest slot that has had a node, or else of the lowest slot. */
    private Optional<Task> firstReplica(String serviceId) {
        List<Task> tasks = state.tasksOfService(serviceId);
        return tasks.stream().filter(this::hasHadData).findFirst()
                .or(() -> tasks.stream().filter(TaskStates::isDesired).findFirst());
    }

    /** A removed slot counts while its task is stopping, so that the next replica takes its data over. */
    private boolean hasHadData(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_REMOVE
                ? !EffectiveTaskState.isReleased(state, task)
                : !task.getNodeId().isEmpty() || task.hasRestart();
    }

    private Optional<Task> otherHolder(Task task, MountedData data) {
        return holdersByService.computeIfAbsent(task.getServiceId(), this::findHolders).getOrDefault(data, List.of())
                .stream().filter(holder -> holder.getSlot() != task.getSlot()).findFirst();
    }

    private Map<MountedData, List<Task>> findHolders(String serviceId) {
        Map<MountedData, List<Task>> holders = new HashMap<>();
        state.tasksOfService(serviceId).stream().filter(TaskStates::occupiesNode)
                .forEach(task -> add(holders, task, task.getNodeId()));
        return holders;
    }

    private void add(Map<MountedData, List<Task>> holders, Task task, String nodeId) {
        MountedData.writtenBy(state, task, nodeId)
                .forEach(data -> holders.computeIfAbsent(data, _ -> new ArrayList<>()).add(task));
    }

    private List<Mount> mountsOf(Task task) {
        Revision revision =
                state.revision(task.getServiceId(), task.getRevision()).orElseGet(Revision::getDefaultInstance);
        if (revision.getTask().getContainer().getMountsCount() == 0) {
            return List.of();
        }
        return mountsByRevision.computeIfAbsent(task.getServiceId() + '/' + task.getRevision(),
                _ -> state.service(task.getServiceId()).filter(service -> !ImportPhases.isInProgress(service))
                        .map(service -> commonMounts(state, service, revision)).orElse(List.of()));
    }
}
