package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Predicate;

/** Determines where a one-off task finds the data of its origin, and which tasks must not use that data with it. */
public final class RunData {
    /** The origin's slot that a one-off task stands in for, and its node; an empty id if any node will do. */
    public record Location(int slot, String nodeId) {}

    private RunData() {}

    /**
     * Locates the data that a spec mounts. A running task shows where it is; without one, the records of volumes and
     * bind mounts do, and then the service's last task.
     */
    public static Location locate(ClusterState state, Service origin, TaskSpec spec) {
        List<Task> placed = state.tasksOfService(origin.getId()).stream()
                .filter(task -> state.node(task.getNodeId()).isPresent()).toList();
        Optional<Task> running = placed.stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task))
                .min(Comparator.comparingInt(Task::getSlot));
        Optional<Task> last = running.or(() -> placed.stream().min(Comparator.comparingInt(Task::getSlot)
                .thenComparingLong(task -> -task.getMeta().getCreatedVersion())));
        int slot = last.map(Task::getSlot).orElse(1);
        if (spec.getContainer().getMountsList().stream().allMatch(mount -> mount.getSource().isEmpty())) {
            return new Location(slot, "");
        }
        Task next = Task.newBuilder().setServiceId(origin.getId()).setRevision(origin.getRevision()).setSlot(slot)
                .build();
        if (running.isEmpty() && !LocalVolumes.in(spec).isEmpty()) {
            for (SortedSet<String> holders : new DataLocator(state).bindingVolumes(next).values()) {
                if (!holders.isEmpty()) {
                    return new Location(slot, holders.getFirst());
                }
            }
        }
        return new Location(slot, running.map(Task::getNodeId)
                .or(() -> new BindLocator(state).ownNode(next).filter(id -> state.node(id).isPresent()))
                .or(() -> last.map(Task::getNodeId)).orElse(""));
    }

    /** True if the mount is a named volume or a host path that the task can write to. */
    public static boolean isWritable(Mount mount) {
        return !mount.getReadOnly() && !mount.getSource().isEmpty() && mount.getType() != Mount.Type.TMPFS;
    }

    /** True for the job of a one-off task that shares its data with no other task. */
    static boolean isExclusive(Service service) {
        return service.hasOneOff() && !service.getOneOff().getSharesData();
    }

    /** Returns the data that a one-off task writes to. */
    static List<DataClaim> writtenBy(ClusterState state, Task run) {
        return claims(state, run, RunData::isWritable);
    }

    /** Returns the volumes that a one-off task writes to and that other nodes can mount too. */
    static List<DataClaim> writtenOverNetworkBy(ClusterState state, Task run) {
        return claims(state, run, RunData::isWrittenOverNetwork);
    }

    private static boolean isWrittenOverNetwork(Mount mount) {
        return isWritable(mount) && mount.getType() == Mount.Type.VOLUME && !LocalVolumes.isLocal(mount);
    }

    /** Returns a task that may be using the data that a one-off task writes to, or that has the first claim to it. */
    public static Optional<ServiceFence.Blocker> otherUser(ClusterState state, Task run) {
        Optional<ServiceFence.Blocker> local =
                otherUser(state, run, writtenBy(state, run), state.tasksOnNode(run.getNodeId()));
        List<DataClaim> remote = writtenOverNetworkBy(state, run);
        return local.isPresent() || remote.isEmpty() ? local : otherUser(state, run, remote, state.tasks());
    }

    private static Optional<ServiceFence.Blocker> otherUser(ClusterState state, Task run, List<DataClaim> written,
            Collection<Task> candidates) {
        for (Task other : candidates) {
            if (!other.getId().equals(run.getId()) && TaskStates.occupiesNode(other) && goesFirst(state, other, run)) {
                for (DataClaim claim : claims(state, other, _ -> true)) {
                    if (written.stream().anyMatch(claim::overlaps)) {
                        return Optional.of(new ServiceFence.Blocker(other, claim));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** A service's gated task waits for a one-off task, and of two gated one-off tasks the newer one waits. */
    private static boolean goesFirst(ClusterState state, Task other, Task run) {
        if (other.getDesired().getState() != TaskState.TASK_STATE_READY) {
            return true;
        }
        return state.service(other.getServiceId()).filter(RunData::isExclusive).isPresent()
                && other.getMeta().getCreatedVersion() < run.getMeta().getCreatedVersion();
    }

    static List<DataClaim> claims(ClusterState state, Task task, Predicate<Mount> filter) {
        TaskSpec.Builder selected = TaskSpec.newBuilder();
        state.revision(task.getServiceId(), task.getRevision()).ifPresent(revision -> selected.getContainerBuilder()
                .addAllMounts(revision.getTask().getContainer().getMountsList().stream().filter(filter).toList()));
        return DataClaim.of(selected.build(), text -> ExpandedSpec.expand(state, task, text));
    }
}
