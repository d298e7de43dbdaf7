package dev.mure.manager.planning.start;

import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.IdSource;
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

    /** Builds the first task of a new slot, which starts immediately if the gate is open. */
    public static Task.Builder firstInSlot(IdSource ids, SlotId slot, Service service, StartGate gate) {
        return gate.isOpenForNewSlot(service)
                ? running(ids, slot, service.getRevision())
                : gated(ids, slot, service.getRevision(), Optional.empty());
    }

    /** Builds a successor that starts while the old task runs. The caller must have asked the {@link StartGate}. */
    public static Task.Builder alongside(IdSource ids, Task old, long revision) {
        return gated(ids, new SlotId(old.getServiceId(), old.getSlot()), revision, Optional.of(old))
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING));
    }

    /** Builds a task that starts immediately. The caller must have asked the {@link StartGate}. */
    public static Task.Builder running(IdSource ids, SlotId slot, long revision) {
        return pendingTask(ids, slot, revision, TaskState.TASK_STATE_RUNNING);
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
