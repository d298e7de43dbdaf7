package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs each slot of a job once per run ({@link CurrentSpec#isInCurrentRun}), up to the job's maximum concurrency. Tasks of an
 * earlier run are stopped first. As with any service, the restart policy handles failed and lost tasks; their slots
 * keep counting toward the concurrency meanwhile. A job with a schedule has tasks only during a scheduled run.
 */
final class JobPlanner implements Planner {

    private final IdSource ids;
    private final int batchSize;

    JobPlanner(IdSource ids, int batchSize) {
        this.ids = ids;
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.affectedServicesIn(state)) {
            if (!service.getRemoved() && service.hasJob()) {
                reconcile(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
        CurrentSpec current = new CurrentSpec(state, service);
        List<Slot> slots = new ArrayList<>(Slot.existingOf(state, service.getId()));
        if (service.hasReplicated()) {
            List<Slot> surplus = new ScaleDown(state, service).surplus(slots);
            StopGate gate = new StopGate(state, service, nowMillis);
            surplus.forEach(slot -> gate.stop(Stop.ofSlot(StopCause.STOP_CAUSE_SCALE_DOWN, slot), plan));
            slots.removeAll(surplus);
        }
        slots.stream()
                .flatMap(slot -> slot.desiredTasks().stream())
                .filter(task -> !current.isInCurrentRun(task) || ScheduledRuns.isIdle(service))
                .forEach(task -> stop(task, plan));
        if (!ScheduledRuns.mayCreateTasks(state, service)) {
            return;
        }
        for (Slot slot : slots) {
            if (isDone(state, slot, current)) {
                cancelRetries(slot, plan);
            } else {
                reschedule(state, slot, current, plan);
            }
        }
        long active =
                slots.stream().filter(slot -> slot.desiredTasks().stream().anyMatch(current::isInCurrentRun)).count();
        long free = service.hasGlobal() ? batchSize : service.getJob().getMaxConcurrent() - active;
        List<Slot> waiting = slots.stream().filter(slot -> !hasStarted(slot, current)).toList();
        List<Task> newTasks = new ArrayList<>();
        waiting.stream().limit(Math.clamp(free, 0, batchSize)).forEach(slot -> newTasks.add(NewTask
                .gated(ids, slot.id(), service.getRevision(), slot.lastDesired()).build()));
        if (service.hasReplicated()) {
            newTasks.addAll(firstTasks(state, service, slots, Math.clamp(free - newTasks.size(), 0, batchSize)));
        }
        newTasks.forEach(task -> plan.create(task.toBuilder().setScheduledRun(current.scheduledRun()).build()));
        if (newTasks.size() >= batchSize) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
    }

    static boolean isDone(ClusterState state, Slot slot, CurrentSpec current) {
        return slot.tasks()
                .stream()
                .anyMatch(task -> current.isInCurrentRun(task)
                        && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                        && EffectiveTaskState.hasSucceeded(state, task));
    }

    /** Cancels the retries of a slot whose task was presumed lost or was to be moved, but completed after all. */
    private static void cancelRetries(Slot slot, Plan.Builder plan) {
        for (Task task : slot.desiredTasks()) {
            if (task.getDesired().getState() == TaskState.TASK_STATE_READY) {
                plan.cancel(task);
            } else if (!TaskStates.isTerminal(task)) {
                stop(task, plan);
            }
        }
    }

    static void stop(Task task, Plan.Builder plan) {
        plan.stop(StopGate.atOnce(StopCause.STOP_CAUSE_JOB_END, task, TaskState.TASK_STATE_SHUTDOWN));
    }

    /**
     * After a placement change, replaces the tasks that cannot have started with one task that follows the new
     * placement.
     */
    private void reschedule(ClusterState state, Slot slot, CurrentSpec current, Plan.Builder plan) {
        List<Task> outdated = slot.desiredTasks().stream()
                .filter(task -> task.getRevision() != current.revision() && current.isInCurrentRun(task)
                        && EffectiveTaskState.fillsSlot(state, task) && !Eviction.isStartedJob(state, task))
                .toList();
        if (outdated.isEmpty()) {
            return;
        }
        // A partially applied plan may already have created the replacement.
        if (slot.desiredTasks().stream()
                .noneMatch(task -> task.getRevision() == current.revision()
                        && EffectiveTaskState.fillsSlot(state, task))) {
            plan.create(NewTask.replacing(ids, outdated.getLast(), current.revision()).build());
        }
        outdated.forEach(task -> plan.cancel(task, TaskState.TASK_STATE_REMOVE));
    }

    static boolean hasStarted(Slot slot, CurrentSpec current) {
        return slot.tasks().stream().anyMatch(current::isInCurrentRun);
    }

    /** Builds the first tasks of slots that do not exist yet. */
    private List<Task> firstTasks(ClusterState state, Service service, List<Slot> slots, int limit) {
        List<Task> tasks = new ArrayList<>();
        Set<Integer> usedNumbers = slots.stream().map(Slot::number).collect(Collectors.toSet());
        int missing = Math.min(limit, service.getReplicated().getReplicas() - slots.size());
        StartGate gate = new StartGate(state);
        for (int number = 1; tasks.size() < missing; number++) {
            if (!usedNumbers.contains(number)) {
                SlotId id = new SlotId(service.getId(), number);
                tasks.add(NewTask.firstInSlot(state, ids, id, service, gate).build());
            }
        }
        return tasks;
    }
}
