package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.ImportPhases;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.RestartDelay;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.storage.RemovalFence;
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
 * The one gate through which a task that is held back (desired READY) may start: its restart delay is over, no other task holds the
 * slot, and everything else in the slot has ended or is on a node that is down. There is no time after which the gate opens anyway
 * (unlike SwarmKit), so a slot never runs twice because of us. Nor does a task start on data that a removed service still uses
 * ({@link RemovalFence}).
 *
 * <p>What was lost with its node may still run there and be back any moment. So a successor is let start only when it is prepared, and the old one
 * is told to stop in the same step; until then whichever can run first does. One that only that node can have waits for it.
 *
 * <p>Where all that is left is one task that is stopping on the same node, the agent is told to start the new one after its end:
 * that saves a round trip.
 */
final class StartPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        RemovalFence fence = new RemovalFence(state);
        for (Slot slot : toLookAt(state, changed)) {
            slot.tasks()
                    .stream()
                    .filter(task -> heldBack(state, task))
                    .reduce((older, newer) -> newer)
                    .filter(task -> !fence.holdsBack(task))
                    .ifPresent(task -> letStart(state, slot, task, nowMillis, plan));
        }
        return plan.build();
    }

    /** When a service is held no longer, none of its tasks has changed. */
    private static Collection<Slot> toLookAt(ClusterState state, Changes changed) {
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

    private static void letStart(ClusterState state, Slot slot, Task task, long nowMillis, Plan.Draft plan) {
        if (ImportPhases.isHeld(state, task)) {
            return;
        }
        List<Task> others = slot.others(task);
        if (others.stream().anyMatch(other -> EffectiveTaskState.holds(state, other) && !heldBack(state, other))) {
            return;
        }
        long pausedUntil = RestartDelay.endMillis(state, task);
        if (pausedUntil > nowMillis) {
            plan.wake(TimerKey.task(task.getId()), pausedUntil);
            return;
        }
        List<Task> lost = others.stream().filter(other -> EffectiveTaskState.lost(state, other)).toList();
        if (!lost.isEmpty() && TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return;
        }
        List<Task> stopping = others.stream().filter(other -> !EffectiveTaskState.released(state, other)).toList();
        if (stopping.isEmpty()) {
            // First, so that never two of them are to run, even if the plan is cut in between.
            lost.stream()
                    .filter(TaskStates::wanted)
                    .forEach(other -> plan.desire(other, TaskState.TASK_STATE_SHUTDOWN));
            plan.desire(task, TaskState.TASK_STATE_RUNNING);
        } else if (stopping.size() == 1 && stopping.getFirst().getNodeId().equals(task.getNodeId())) {
            plan.startAfterStopOf(task, stopping.getFirst());
        }
    }

    private static boolean heldBack(ClusterState state, Task task) {
        return EffectiveTaskState.holds(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_READY;
    }
}
