package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.planning.explain.services.SlotCauses;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cell;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maps tasks to the status cells of the overview. A task is not shown green before it is healthy, and a failure is not
 * shown red after another task has taken over.
 */
public final class TaskCells {

    /**
     * The desired state of a service.
     *
     * @param slotsInProgress the slots that a rollout has started and that are not healthy yet
     */
    private record ServiceTarget(CurrentSpec spec, Set<Integer> slotsInProgress) {}

    private final ClusterState state;
    private final long nowMillis;
    private final Map<String, Optional<ServiceTarget>> byService = new HashMap<>();

    /**
     * Creates the cells for one snapshot of the state.
     *
     * @param nowMillis the current state time
     */
    public TaskCells(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    /** Returns the cell of any task; unspecified unless the task represents its slot or is still running. */
    public Cell of(Task task) {
        boolean shown = EffectiveTaskState.isRunning(state, task)
                || Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()))
                        .representative()
                        .filter(representative -> representative.getId().equals(task.getId()))
                        .isPresent();
        return shown ? ofRepresentative(task) : Cell.CELL_UNSPECIFIED;
    }

    /** Returns the cell of a task that is known to represent its slot. */
    public Cell ofRepresentative(Task task) {
        if (EffectiveTaskState.isLost(state, task)) {
            return Cell.CELL_LOST;
        }
        if (TaskStates.isRunning(task)) {
            return TaskStates.isKeptUnhealthy(task) ? Cell.CELL_FAILED : ofRunning(task);
        }
        if (TaskStates.isTerminal(task)) {
            return EffectiveTaskState.hasSucceeded(state, task)
                    ? Cell.CELL_COMPLETED
                    : task.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN
                            ? Cell.CELL_WAITING
                            : Cell.CELL_FAILED;
        }
        boolean unschedulable = EffectiveTaskState.isUnassigned(task) && !task.getStatus().getError().isEmpty();
        if (!unschedulable && followsFailure(task)) {
            return Cell.CELL_FAILED;
        }
        return EffectiveTaskState.isUnassigned(task) ? Cell.CELL_WAITING : Cell.CELL_STARTING;
    }

    /** A missing predecessor counts as a failure, because the minimum task history limit prunes it immediately. */
    private boolean followsFailure(Task task) {
        return task.hasRestart() && (SlotCauses.failedPredecessor(state, task).isPresent()
                || state.task(task.getPredecessorId()).isEmpty());
    }

    private Cell ofRunning(Task task) {
        Optional<ServiceTarget> target = byService.computeIfAbsent(task.getServiceId(),
                id -> state.service(id).map(this::targetOf));
        if (target.isEmpty() || !target.get().spec.isUpToDate(task)) {
            return Cell.CELL_OLDER;
        }
        boolean unconfirmed = target.get().slotsInProgress.contains(task.getSlot())
                || (SlotCauses.mayBeCrashLooping(task, nowMillis)
                        && SlotCauses.failedPredecessor(state, task).isPresent());
        return unconfirmed ? Cell.CELL_STARTING : Cell.CELL_RUNS;
    }

    private ServiceTarget targetOf(Service service) {
        return new ServiceTarget(new CurrentSpec(state, service), state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished)
                .stream()
                .flatMap(rollout -> rollout.getSlotsList().stream())
                .filter(SlotView::hasLane)
                .map(SlotProgress::getSlot)
                .collect(Collectors.toSet()));
    }
}
