package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.StartPermit;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Starts the newest gated task (desired state READY) of each slot when the {@link StartGate} permits it. */
final class StartPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        StartGate gate = new StartGate(state);
        for (Slot slot : slotsToReconcile(state, changed)) {
            slot.tasks()
                    .stream()
                    .filter(task -> isGated(state, task))
                    .reduce((older, newer) -> newer)
                    .ifPresent(task -> act(task, gate.decide(task, nowMillis), plan));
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

    private static void act(Task task, StartGate.Decision decision, Plan.Builder plan) {
        if (decision instanceof StartGate.Decision.Start(StartPermit permit, List<Task> lost)) {
            // Shut down first, so that two tasks never have desired state RUNNING, even if the plan is only partially
            // applied.
            lost.forEach(other -> plan
                    .stop(StopGate.atOnce(StopCause.STOP_CAUSE_NODE_GONE, other, TaskState.TASK_STATE_SHUTDOWN)));
            plan.start(permit);
        } else if (decision instanceof StartGate.Decision.Delay(long endMillis)) {
            plan.wakeAt(TimerKey.task(task.getId()), endMillis);
        }
    }

    private static boolean isGated(ClusterState state, Task task) {
        return EffectiveTaskState.fillsSlot(state, task) && task.getDesired().getState() == TaskState.TASK_STATE_READY;
    }
}
