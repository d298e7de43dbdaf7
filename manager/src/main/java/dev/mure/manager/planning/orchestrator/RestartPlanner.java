package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NodeState;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/**
 * Replaces tasks that terminated while they were still desired, and tasks on nodes that are down or leaving. The
 * replacement is created immediately and prepared during the restart delay. The old task gets desired state SHUTDOWN so
 * that it never resumes; if its node is down, this happens only when {@link StartPlanner} starts the new task.
 * A {@link NodeGrace} delays the replacement of a lost task.
 */
final class RestartPlanner implements Planner {

    private final IdSource ids;

    RestartPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Slot slot : withNodesInGrace(state, changed).slotsIn(state)) {
            reconcile(state, slot, nowMillis, plan);
        }
        return plan.build();
    }

    /**
     * Creates the replacement before shutting down its predecessor, so that a partially applied plan never leaves the
     * slot empty.
     */
    private void reconcile(ClusterState state, Slot slot, long nowMillis, Plan.Builder plan) {
        List<Task> toReplace = slot.desiredTasks().stream().filter(task -> needsReplacement(state, task)).toList();
        if (toReplace.isEmpty()) {
            return;
        }
        long graceEnd = NodeGrace.endMillis(state, toReplace.getFirst());
        if (nowMillis < graceEnd && slot.desiredTasks().size() == 1) {
            plan.wakeAt(TimerKey.task(toReplace.getFirst().getId()), graceEnd);
            return;
        }
        RestartPolicyRule policy = new RestartPolicyRule(state, ids);
        boolean slotFilled = slot.tasks().stream().anyMatch(task -> EffectiveTaskState.fillsSlot(state, task));
        if (!slotFilled) {
            Optional<Task> replacement = policy.replacementOf(toReplace, slot.id());
            replacement.ifPresent(plan::create);
            slotFilled = replacement.isPresent();
        }
        for (Task task : toReplace) {
            if (!mayResume(state, slot, task, slotFilled)) {
                // A task that has ended gets no cause.
                plan.stop(StopGate.atOnce(StopCause.STOP_CAUSE_NODE_GONE, task, TaskState.TASK_STATE_SHUTDOWN));
            }
        }
    }

    /**
     * A task that is pinned to a node that is down is not replaced, because it cannot run elsewhere. It continues when
     * the node returns.
     */
    private static boolean needsReplacement(ClusterState state, Task task) {
        boolean lost = EffectiveTaskState.isLost(state, task) && task.getOnlyNodeId().isEmpty();
        return TaskStates.isTerminal(task) || lost || EffectiveTaskState.isOnLeavingNode(state, task);
    }

    /**
     * True if a lost task stays desired. A task that was running on a node that is down continues when the node
     * returns, unless another task has been started by then. Without a replacement, the task stays desired only if it
     * has persistent data.
     */
    private static boolean mayResume(ClusterState state, Slot slot, Task task, boolean slotFilled) {
        return EffectiveTaskState.isLost(state, task) && !EffectiveTaskState.isOnLeavingNode(state, task)
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && (slotFilled || (slot.desiredTasks().size() == 1 && PersistentData.isUsedBy(state, task)))
                && slot.otherTasks(task).stream().noneMatch(other -> EffectiveTaskState.mayBeRunning(state, other));
    }

    /** Returns the changes with the nodes whose tasks may have lost their grace, because an update has started. */
    private static Changes withNodesInGrace(ClusterState state, Changes changed) {
        if (changed.services().isEmpty() || !NodeGrace.isExtended(state)) {
            return changed;
        }
        return changed
                .plus(Changes.due(state.nodes().stream().filter(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                        .map(node -> TimerKey.node(node.getId())).toList()));
    }
}
