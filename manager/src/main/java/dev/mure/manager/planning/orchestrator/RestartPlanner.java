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
 * Replaces tasks that terminated while they were still desired, and tasks on nodes that are down or leaving. The
 * replacement is created immediately and prepared during the restart delay. The old task gets desired state SHUTDOWN so
 * that it never resumes; if its node is down, this happens only when {@link StartPlanner} starts the new task.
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

    /**
     * Creates the replacement before shutting down its predecessor, so that a partially applied plan never leaves the
     * slot empty.
     */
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

    /**
     * A task that is pinned to a node that is down is not replaced, because it cannot run elsewhere. It continues when
     * the node returns.
     */
    private static boolean isOut(ClusterState state, Task task) {
        boolean lost = EffectiveTaskState.lost(state, task) && task.getOnlyNodeId().isEmpty();
        return TaskStates.ended(task) || lost || EffectiveTaskState.givenUp(state, task);
    }

    /**
     * True if a lost task stays desired. A task that was running on a node that is down continues when the node
     * returns, unless another task has been started by then. Without a replacement, the task stays desired only if it
     * has persistent data.
     */
    private static boolean mayGoOn(ClusterState state, Slot slot, Task task, boolean held) {
        return EffectiveTaskState.lost(state, task) && !EffectiveTaskState.givenUp(state, task)
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && (held || (slot.wanted().size() == 1 && LocalVolumes.hasLastingData(state, task)))
                && slot.others(task).stream().noneMatch(other -> EffectiveTaskState.serves(state, other));
    }
}
