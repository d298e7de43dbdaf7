package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Starts a gated task (desired state READY) when its {@link StartGate} is open, its restart delay is over, and every other
 * task of its slot has terminated or is on a node that is down. Unlike in SwarmKit, no timeout starts it, so the
 * orchestrator never causes a slot to run twice.
 *
 * <p>A task that was lost with its node may still be running, and the node may return at any moment. Its successor is
 * therefore started only once it is prepared, and the lost task is shut down in the same step; until then, whichever
 * task can run first wins. A successor that can run only on the lost node waits for that node.
 *
 * <p>If the only remaining task is stopping on the same node, the agent is instructed to start the new task after the
 * old one has terminated, which saves a round trip.
 */
final class StartPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        StartGate gate = new StartGate(state);
        MoveFence moves = new MoveFence(state);
        for (Slot slot : slotsToReconcile(state, changed)) {
            slot.tasks()
                    .stream()
                    .filter(task -> isGated(state, task))
                    .reduce((older, newer) -> newer)
                    .filter(gate::isOpen)
                    .ifPresent(task -> startIfAllowed(state, moves, slot, task, nowMillis, plan));
        }
        return plan.build();
    }

    /** Adds all slots of services that an import has just released, because the release changes none of their tasks. */
    private static Collection<Slot> slotsToReconcile(ClusterState state, Changes changed) {
        List<Service> released = changed.servicesIn(state).stream().filter(ImportPhases::isStarted).toList();
        if (released.isEmpty()) {
            return changed.slotsIn(state);
        }
        Map<SlotId, Slot> slots = new TreeMap<>();
        changed.slotsIn(state).forEach(slot -> slots.put(slot.id(), slot));
        released.forEach(
                service -> Slot.existingOf(state, service.getId()).forEach(slot -> slots.put(slot.id(), slot)));
        return slots.values();
    }

    private static void startIfAllowed(ClusterState state, MoveFence moves, Slot slot, Task task, long nowMillis,
            Plan.Builder plan) {
        List<Task> others = slot.otherTasks(task);
        if (others.stream()
                .anyMatch(other -> EffectiveTaskState.fillsSlot(state, other) && !isGated(state, other))) {
            return;
        }
        long delayEnd = RestartDelay.endMillis(state, task);
        if (delayEnd > nowMillis && !moves.wasRestoredSinceFailure(task)) {
            plan.wakeAt(TimerKey.task(task.getId()), delayEnd);
            return;
        }
        List<Task> lost = others.stream().filter(other -> EffectiveTaskState.isLost(state, other)).toList();
        if (!lost.isEmpty() && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return;
        }
        List<Task> stopping = others.stream().filter(other -> !EffectiveTaskState.isReleased(state, other)).toList();
        if (stopping.isEmpty()) {
            // Shut down first, so that two tasks never have desired state RUNNING, even if the plan is only partially
            // applied.
            lost.stream()
                    .filter(TaskStates::isDesired)
                    .forEach(other -> plan.setDesiredState(other, TaskState.TASK_STATE_SHUTDOWN));
            plan.start(task);
        } else if (stopping.size() == 1 && stopping.getFirst().getNodeId().equals(task.getNodeId())) {
            plan.startAfterStopOf(task, stopping.getFirst());
        }
    }

    private static boolean isGated(ClusterState state, Task task) {
        return EffectiveTaskState.fillsSlot(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_READY;
    }
}
