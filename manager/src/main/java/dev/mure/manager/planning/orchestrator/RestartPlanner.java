package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.storage.LocalVolumes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/**
 * Replaces tasks that ended although they were wanted, and tasks on nodes that are down or leave. The
 * replacement is made at once and prepared while the delay runs. The old one is told to stop, so that it never comes back; one whose node is
 * down only when {@link StartPlanner} lets the new one start.
 */
final class RestartPlanner implements Planner {

    private final IdSource ids;

    RestartPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        for (Slot slot : changed.slotsIn(state)) {
            repair(state, slot, plan);
        }
        return plan.build();
    }

    /** A replacement is created before its predecessor is given up: a plan that is cut in between leaves no empty slot. */
    private void repair(ClusterState state, Slot slot, Plan.Draft plan) {
        List<Task> out = slot.wanted().stream().filter(task -> isOut(state, task)).toList();
        if (out.isEmpty()) {
            return;
        }
        RestartPolicyRule policy = new RestartPolicyRule(state, ids);
        boolean held = slot.tasks().stream().anyMatch(task -> EffectiveTaskState.holds(state, task));
        if (!held) {
            Optional<Task> replacement = policy.replacementOf(out, slot.id());
            replacement.ifPresent(plan::create);
            held = replacement.isPresent();
        }
        for (Task task : out) {
            if (!mayGoOn(state, slot, task, held)) {
                plan.desire(task, TaskState.TASK_STATE_SHUTDOWN);
            }
        }
    }

    /** What is bound to a node that is down can't be anywhere else: it goes on when the node is back. */
    private static boolean isOut(ClusterState state, Task task) {
        boolean lost = EffectiveTaskState.lost(state, task) && task.getOnlyNodeId().isEmpty();
        return TaskStates.ended(task) || lost || EffectiveTaskState.givenUp(state, task);
    }

    /**
     * What was at work on a node that is down goes on when that is back, unless another task has been let start by then. Where nobody is
     * to take its place it does so for the sake of its data.
     */
    private static boolean mayGoOn(ClusterState state, Slot slot, Task task, boolean held) {
        return EffectiveTaskState.lost(state, task) && !EffectiveTaskState.givenUp(state, task)
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && (held || (slot.wanted().size() == 1 && LocalVolumes.hasLastingData(state, task)))
                && slot.others(task).stream().noneMatch(other -> EffectiveTaskState.serves(state, other));
    }
}
