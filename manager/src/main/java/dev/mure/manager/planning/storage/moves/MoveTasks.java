package dev.mure.manager.planning.storage.moves;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Prepares, stops and withdraws the tasks of one move. Every plan creates a task before it gives up the one it replaces. */
final class MoveTasks {

    private final ClusterState state;
    private final VolumeMove move;
    private final IdSource ids;
    private final Function<String, StopGate> gateByServiceId;
    private final Plan.Builder plan;
    private final List<Task> onSource;

    MoveTasks(ClusterState state, VolumeMove move, IdSource ids, Function<String, StopGate> gateByServiceId,
            Plan.Builder plan) {
        this.state = state;
        this.move = move;
        this.ids = ids;
        this.gateByServiceId = gateByServiceId;
        this.plan = plan;
        this.onSource = MoveUsers.tasksOn(state, move.getSourceNodeId(), move);
    }

    /** True if a task may be writing to the source. */
    boolean anyServing() {
        return !serving().isEmpty();
    }

    /** Creates the missing successors. Returns a task that the move has to wait for before it stops any. */
    Optional<Task> prepare() {
        Optional<Task> awaited = replacePreparedOnSource();
        if (awaited.isPresent()) {
            return awaited;
        }
        for (Task old : serving()) {
            List<Task> successors = successors(old);
            if (isJob(old)) {
                // Stopping it would run it twice.
                awaited = Optional.of(old);
            } else if (successors.isEmpty() && !isLeftToRollout(old)) {
                plan.create(newSuccessor(old));
                awaited = Optional.of(old);
            } else if (successors.stream().anyMatch(MoveTasks::isBeingPrepared)) {
                awaited = Optional.of(old);
            }
        }
        return awaited;
    }

    /**
     * Returns the reason why the target rejects a successor. Removes a successor that has failed, so that the failure
     * counts against neither the service nor its rollout.
     */
    Optional<String> withdrawRejectedSuccessor(MovePlanner.PlacementCheck placement, long nowMillis) {
        Optional<String> reason = Optional.empty();
        for (Task old : serving()) {
            for (Task task : slot(old).desiredTasks()) {
                String error = task.getStatus().getError();
                if (!isGated(task)) {
                    continue;
                }
                if (TaskStates.isTerminal(task) && task.getNodeId().equals(move.getTargetNodeId())
                        && hasSameSpec(old, task)) {
                    plan.cancel(task);
                    reason = Optional.of(cannotRun(old, error));
                } else if (EffectiveTaskState.isUnassigned(task) && !error.isEmpty() && isBoundToTarget(task)) {
                    // The stored error may predate the fence.
                    Optional<String> rejection = placement.findRejection(state, task, nowMillis);
                    if (rejection.isPresent()) {
                        reason = Optional.of(cannotRun(old, rejection.get()));
                    }
                }
            }
        }
        return reason;
    }

    private boolean isBoundToTarget(Task task) {
        DataLocator data = new DataLocator(state);
        return data.moveOf(task).equals(Optional.of(move)) && data.allowedNodes(task).allows(move.getTargetNodeId());
    }

    private String cannotRun(Task old, String error) {
        return MoveUsers.slotName(state, old) + " cannot run on " + VolumeMoves.nodeName(state, move.getTargetNodeId())
                + ": " + error;
    }

    /** Returns the reason why the tasks on the source may not stop yet. */
    Optional<String> budgetRefusal() {
        return stopsByServiceId().entrySet().stream()
                .filter(stop -> gateByServiceId.apply(stop.getKey()).refusal(stop.getValue()).isPresent())
                .map(stop -> "max-unavailable allows no further task of "
                        + state.service(stop.getKey()).orElseThrow().getName()
                        + " to stop while another is out of service")
                .findFirst();
    }

    private Map<String, Stop> stopsByServiceId() {
        StopCause cause = move.hasRestore() ? StopCause.STOP_CAUSE_RESTORE : StopCause.STOP_CAUSE_MOVE;
        return onSource.stream().filter(MoveTasks::isStarted)
                .collect(Collectors.groupingBy(Task::getServiceId, TreeMap::new,
                        Collectors.collectingAndThen(Collectors.toList(),
                                tasks -> Stop.ofTasks(cause, tasks, Optional.empty()))));
    }

    /** Stops the tasks on the source, unless there is a {@link #budgetRefusal}. Returns those that may still be running. */
    List<Task> stop() {
        if (replacePreparedOnSource().isEmpty()) {
            List<Task> started = onSource.stream().filter(MoveTasks::isStarted).toList();
            newestPerSlot(started).stream().filter(task -> !isJob(task)).forEach(this::ensureSuccessor);
            stopsByServiceId().forEach((serviceId, stop) -> gateByServiceId.apply(serviceId).stop(stop, plan));
        }
        return onSource.stream().filter(task -> !(isInPlace() && isGated(task))).toList();
    }

    /** Gives up the tasks that were prepared on the target, before the fence opens. */
    void withdraw() {
        if (!VolumeMoves.isFenced(move)) {
            return;
        }
        for (Task task : MoveUsers.tasksOn(state, move.getTargetNodeId(), move)) {
            if (!isGated(task)) {
                continue;
            }
            if (isInPlace()) {
                // The task may start where it is, unless its slot is being served.
                if (slot(task).tasks().stream().anyMatch(other -> EffectiveTaskState.mayBeRunning(state, other))) {
                    plan.cancel(task);
                }
            } else {
                replace(task);
            }
        }
    }

    private Optional<Task> replacePreparedOnSource() {
        List<Task> prepared = onSource.stream()
                .filter(task -> !isInPlace() && isGated(task) && EffectiveTaskState.fillsSlot(state, task)).toList();
        prepared.forEach(this::replace);
        return prepared.stream().findFirst();
    }

    /** If another task fills the slot, whoever needs a successor for that task creates a new one. */
    private void replace(Task prepared) {
        if (slot(prepared).otherTasks(prepared).stream()
                .noneMatch(other -> EffectiveTaskState.fillsSlot(state, other))) {
            plan.create(NewTask.replacing(ids, prepared, prepared.getRevision()).build());
        }
        plan.cancel(prepared);
    }

    /** A task that a rollout only prepared ahead is no successor, because it would start out of turn. */
    private void ensureSuccessor(Task old) {
        List<Task> successors = successors(old);
        boolean hasLane = state.rollout(old.getServiceId()).stream().flatMap(rollout -> rollout.getSlotsList().stream())
                .anyMatch(slot -> slot.getSlot() == old.getSlot() && slot.getStartedClockMillis() > 0);
        List<Task> outOfTurn =
                successors.stream().filter(task -> isGated(task) && !hasLane && !hasSameSpec(old, task)).toList();
        if (successors.size() == outOfTurn.size()) {
            plan.create(newSuccessor(old));
        }
        outOfTurn.forEach(plan::cancel);
    }

    private Task newSuccessor(Task old) {
        return NewTask.gated(ids, slot(old).id(), MoveUsers.successorRevision(state, old), Optional.of(old)).build();
    }

    /** Returns the tasks that fill the slot and that the move does not stop. */
    private List<Task> successors(Task old) {
        return slot(old).tasks().stream()
                .filter(task -> EffectiveTaskState.fillsSlot(state, task)
                        && !(isStarted(task) && onSource.contains(task)))
                .toList();
    }

    private List<Task> serving() {
        return newestPerSlot(onSource.stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task)).toList());
    }

    private static List<Task> newestPerSlot(List<Task> oldestFirst) {
        Map<SlotId, Task> newest = new TreeMap<>();
        oldestFirst.forEach(task -> newest.put(new SlotId(task.getServiceId(), task.getSlot()), task));
        return List.copyOf(newest.values());
    }

    /**
     * True if a rollout would cancel a successor, because it is about to replace the slot's tasks or to end their
     * overlap. Such a slot gets its successor when it stops.
     */
    private boolean isLeftToRollout(Task old) {
        return slot(old).desiredTasks().size() > 1
                || (state.rollout(old.getServiceId()).filter(RolloutStates::isInProgress).isPresent()
                        && state.service(old.getServiceId())
                                .filter(service -> new CurrentSpec(state, service).isUpToDate(old)).isEmpty());
    }

    private boolean hasSameSpec(Task old, Task task) {
        return task.getRevision() == old.getRevision() || task.getRevision() == MoveUsers.successorRevision(state, old);
    }

    boolean isJob(Task task) {
        return state.service(task.getServiceId()).filter(Service::hasJob).isPresent();
    }

    private boolean isInPlace() {
        return move.getSourceNodeId().equals(move.getTargetNodeId());
    }

    private static boolean isBeingPrepared(Task task) {
        return isGated(task) && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY);
    }

    private static boolean isGated(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY;
    }

    private static boolean isStarted(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING;
    }

    private Slot slot(Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }
}
