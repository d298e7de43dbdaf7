package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps a task off the shared storage of an {@linkplain MountClasses exclusive mount} while its predecessor on another
 * node may still write there. A node that is down may only be cut off, so its task counts until the agent reports its end
 * or a user removes the node. The scheduler keeps the other slots away ({@link ExclusiveReplicas}).
 */
public final class WriterFence {

    /** A task that has not terminated, and the data that it writes. */
    public record Writer(Task task, MountedData data) implements DataConflict {

        /** Returns, for example, {@code n1 is down, and db.1 may still write volume pg there}. */
        @Override
        public String describe(ClusterState state) {
            Service service = state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance);
            String name =
                    service.getName() + '.' + task.getSlot() + (service.getRemoved() ? " of a removed service" : "");
            return EffectiveTaskState.isLost(state, task)
                    ? state.node(task.getNodeId()).orElseThrow().getName() + " is down, and " + name
                            + " may still write " + data.describe() + " there"
                    : name + " is still stopping on " + data.describe();
        }
    }

    private final ClusterState state;

    public WriterFence(ClusterState state) {
        this.state = state;
    }

    /** Returns a lost task of the same slot, or a task of a removed service, that writes the task's exclusive data. */
    public Optional<Writer> writerBefore(Task task) {
        for (Mount mount : MountClasses.exclusive(state, task)) {
            MountedData data = MountedData.of(state, task, mount, task.getNodeId());
            if (!data.isOnSharedStorage()) {
                continue;
            }
            Stream<Task> lost = state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                    .filter(other -> !other.getId().equals(task.getId()) && EffectiveTaskState.isLost(state, other));
            Stream<Task> removed = MountWriters.mounting(state, mount.getSource())
                    .filter(service -> service.getRemoved() && !service.hasOneOff())
                    .flatMap(service -> state.tasksOfService(service.getId()).stream());
            Optional<Task> writer = Stream.concat(lost, removed).filter(other -> mayWrite(other, data)).findFirst();
            if (writer.isPresent()) {
                return Optional.of(new Writer(writer.get(), data));
            }
        }
        return Optional.empty();
    }

    /** Returns a lost task that any successor will have to wait for. */
    public Optional<Writer> asLostWriter(Task task) {
        return EffectiveTaskState.isLost(state, task)
                ? MountClasses.exclusive(state, task).stream()
                        .map(mount -> MountedData.of(state, task, mount, task.getNodeId()))
                        .filter(data -> data.isOnSharedStorage() && mayWrite(task, data)).findFirst()
                        .map(data -> new Writer(task, data))
                : Optional.empty();
    }

    private boolean mayWrite(Task task, MountedData data) {
        return TaskStates.occupiesNode(task) && task.getDesired().getState() != TaskState.TASK_STATE_READY
                && state.node(task.getNodeId()).isPresent()
                && MountedData.writtenBy(state, task, task.getNodeId()).contains(data);
    }
}
