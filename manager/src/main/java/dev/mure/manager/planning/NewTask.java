package dev.mure.manager.planning;

import dev.mure.v1.DesiredState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.Optional;

/** Makes the tasks that planners create: without a node, waiting for the scheduler. */
public final class NewTask {

    private NewTask() {}

    /**
     * A task to be prepared and held back until {@code StartPlanner} lets it run. Where its predecessor is bound to a node, so is it.
     */
    public static Task.Builder heldBack(IdSource ids, SlotId slot, long revision, Optional<Task> predecessor) {
        Task.Builder task = in(ids, slot, revision, TaskState.TASK_STATE_READY);
        predecessor.ifPresent(old -> task.setPredecessorId(old.getId()).setOnlyNodeId(old.getOnlyNodeId()));
        return task;
    }

    /** A held-back task that stands in for one that never started: the restart delay goes on, and so does the row of restarts. */
    public static Task.Builder inPlaceOf(IdSource ids, Task task, long revision) {
        Task.Builder next = in(ids, new SlotId(task.getServiceId(), task.getSlot()), revision,
                TaskState.TASK_STATE_READY).setPredecessorId(task.getPredecessorId())
                .setOnlyNodeId(task.getOnlyNodeId());
        return task.hasRestart() ? next.setRestart(task.getRestart()) : next;
    }

    /**
     * That of a new slot: it runs at once, unless its whole service is held.
     *
     * @param fenced whether a task of a removed service may still use its data; then it is held back too
     */
    public static Task.Builder first(IdSource ids, SlotId slot, Service service, boolean fenced) {
        return fenced || ImportPhases.isHeld(service)
                ? heldBack(ids, slot, service.getRevision(), Optional.empty())
                : running(ids, slot, service.getRevision());
    }

    /** A task to be run at once. */
    public static Task.Builder running(IdSource ids, SlotId slot, long revision) {
        return in(ids, slot, revision, TaskState.TASK_STATE_RUNNING);
    }

    private static Task.Builder in(IdSource ids, SlotId slot, long revision, TaskState desired) {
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
