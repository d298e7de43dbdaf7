package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.EffectiveTaskState;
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

/** How tasks look at a glance. Nothing is green before it is good, and no failure is red after another task has taken over. */
public final class TaskCells {

    /** @param inWork the slots that a rollout has begun and not seen good yet */
    private record Wanted(CurrentSpec spec, Set<Integer> inWork) {}

    private final ClusterState state;
    private final long nowMillis;
    private final Map<String, Optional<Wanted>> byService = new HashMap<>();

    /**
     * Those of one moment.
     *
     * @param nowMillis the state clock
     */
    public TaskCells(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    /** Of any task: unspecified unless it stands for its slot or still runs. */
    public Cell of(Task task) {
        boolean counts = EffectiveTaskState.runs(state, task) || Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()))
                .standing()
                .filter(standing -> standing.getId().equals(task.getId()))
                .isPresent();
        return counts ? ofStanding(task) : Cell.CELL_UNSPECIFIED;
    }

    /** Of one that is known to stand for its slot. */
    public Cell ofStanding(Task task) {
        if (EffectiveTaskState.lost(state, task)) {
            return Cell.CELL_LOST;
        }
        if (TaskStates.running(task)) {
            return running(task);
        }
        if (TaskStates.ended(task)) {
            return EffectiveTaskState.accomplished(state, task)
                    ? Cell.CELL_COMPLETED
                    : task.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN
                            ? Cell.CELL_WAITING
                            : Cell.CELL_FAILED;
        }
        boolean refused = EffectiveTaskState.unassigned(task) && !task.getStatus().getError().isEmpty();
        if (!refused && followsFailure(task)) {
            return Cell.CELL_FAILED;
        }
        return EffectiveTaskState.unassigned(task) ? Cell.CELL_WAITING : Cell.CELL_STARTING;
    }

    /** With the shortest history the task before is forgotten at once. */
    private boolean followsFailure(Task task) {
        return task.hasRestart() && (SlotCauses.failedBefore(state, task).isPresent()
                || state.task(task.getPredecessorId()).isEmpty());
    }

    private Cell running(Task task) {
        Optional<Wanted> wanted = byService.computeIfAbsent(task.getServiceId(),
                id -> state.service(id).map(this::wanted));
        if (wanted.isEmpty() || !wanted.get().spec.clean(task)) {
            return Cell.CELL_OLDER;
        }
        boolean doubtful = wanted.get().inWork.contains(task.getSlot())
                || (SlotCauses.isUnsteady(task, nowMillis) && SlotCauses.failedBefore(state, task).isPresent());
        return doubtful ? Cell.CELL_STARTING : Cell.CELL_RUNS;
    }

    private Wanted wanted(Service service) {
        return new Wanted(new CurrentSpec(state, service), state.rollout(service.getId())
                .filter(rollout -> RolloutStates.underWay(rollout) || RolloutStates.paused(rollout))
                .stream()
                .flatMap(rollout -> rollout.getSlotsList().stream())
                .filter(SlotView::hasLane)
                .map(SlotProgress::getSlot)
                .collect(Collectors.toSet()));
    }
}
