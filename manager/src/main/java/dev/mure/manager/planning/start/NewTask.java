package dev.mure.manager.planning.start;

import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.Optional;

/** Builds the tasks that planners create. A new task has no node and waits for the scheduler. */
public final class NewTask {

    private NewTask() {}

    /**
     * Builds a task that is prepared, and then waits until a planner starts it. The task is pinned to a node
     * if its predecessor is, and belongs to the same scheduled run.
     */
    public static Task.Builder gated(IdSource ids, SlotId slot, long revision, Optional<Task> predecessor) {
        Task.Builder task = pendingTask(ids, slot, revision, TaskState.TASK_STATE_READY);
        predecessor.ifPresent(old -> task.setPredecessorId(old.getId()).setOnlyNodeId(old.getOnlyNodeId())
                .setScheduledRun(old.getScheduledRun()));
        return task;
    }

    /**
     * Builds a gated task that replaces one that never started. The restart delay and the count of consecutive
     * restarts carry over.
     */
    public static Task.Builder replacing(IdSource ids, Task task, long revision) {
        Task.Builder replacement = pendingTask(ids, new SlotId(task.getServiceId(), task.getSlot()), revision,
                TaskState.TASK_STATE_READY).setPredecessorId(task.getPredecessorId())
                .setOnlyNodeId(task.getOnlyNodeId())
                .setScheduledRun(task.getScheduledRun());
        return task.hasRestart() ? replacement.setRestart(task.getRestart()) : replacement;
    }

    /**
     * Builds the first task of a new slot, which starts immediately if the gate allows that. A reused slot number may
     * still have a task that is stopping or was lost with its node, which the new task then waits for.
     */
    public static Task.Builder firstInSlot(ClusterState state, IdSource ids, SlotId slot, Service service,
            StartGate gate) {
        Optional<Task> stopping =
                Slot.of(state, slot).tasks().stream().filter(TaskStates::occupiesNode).reduce((older, newer) -> newer);
        return stopping.isEmpty() && gate.allowsNewSlot(service)
                ? pendingTask(ids, slot, service.getRevision(), TaskState.TASK_STATE_RUNNING)
                : gated(ids, slot, service.getRevision(), stopping);
    }

    /** Builds the successor of an evicted task. It starts first if that is wanted and the gate allows it. */
    public static Task.Builder successor(IdSource ids, Task old, long revision, boolean startFirst, StartGate gate) {
        Task.Builder task = gated(ids, new SlotId(old.getServiceId(), old.getSlot()), revision, Optional.of(old));
        return startFirst && gate.allowsOverlap(old)
                ? task.setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                : task;
    }

    private static Task.Builder pendingTask(IdSource ids, SlotId slot, long revision, TaskState desired) {
        return Task.newBuilder()
                .setId(ids.next())
                .setServiceId(slot.serviceId())
                .setSlot(slot.number())
                .setRevision(revision)
                .setDesired(DesiredState.newBuilder().setState(desired))
                .setStatus(TaskStatus.newBuilder()
                        .setState(TaskState.TASK_STATE_PENDING)
                        .setMessage("pending task scheduling"));
    }
}
