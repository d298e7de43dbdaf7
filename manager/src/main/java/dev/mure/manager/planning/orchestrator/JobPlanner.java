package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.Eviction;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.NewTask;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs each slot of a job once per run ({@link CurrentSpec#inRun}), up to the job's maximum concurrency. Tasks of an
 * earlier run are stopped first. As with any service, the restart policy handles failed and lost tasks; their slots
 * keep counting toward the concurrency meanwhile.
 */
final class JobPlanner implements Planner {

    private final IdSource ids;
    private final int mostAtOnce;

    JobPlanner(IdSource ids, int mostAtOnce) {
        this.ids = ids;
        this.mostAtOnce = mostAtOnce;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        for (Service service : changed.concernedServicesIn(state)) {
            if (!service.getRemoved() && service.hasJob()) {
                reconcile(state, service, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, Plan.Draft plan) {
        CurrentSpec current = new CurrentSpec(state, service);
        List<Slot> slots = new ArrayList<>(Slot.existingOf(state, service.getId()));
        if (service.hasReplicated()) {
            List<Slot> surplus = surplus(slots, service, current);
            surplus.forEach(plan::remove);
            slots.removeAll(surplus);
        }
        slots.stream()
                .flatMap(slot -> slot.wanted().stream())
                .filter(task -> !current.inRun(task))
                .forEach(task -> plan.desire(task, TaskState.TASK_STATE_SHUTDOWN));
        for (Slot slot : slots) {
            if (isDone(state, slot, current)) {
                endRepeats(slot, plan);
            } else {
                placeAgain(state, slot, current, plan);
            }
        }
        long atWork = slots.stream().filter(slot -> slot.wanted().stream().anyMatch(current::inRun)).count();
        long free = service.hasGlobal() ? mostAtOnce : service.getJob().getMaxConcurrent() - atWork;
        List<Slot> waiting = slots.stream().filter(slot -> !hasBegun(slot, current)).toList();
        List<Task> begun = new ArrayList<>();
        waiting.stream().limit(Math.clamp(free, 0, mostAtOnce)).forEach(slot -> begun.add(NewTask
                .heldBack(ids, slot.id(), service.getRevision(), slot.last()).build()));
        if (service.hasReplicated()) {
            begun.addAll(first(state, service, slots, Math.clamp(free - begun.size(), 0, mostAtOnce)));
        }
        begun.forEach(plan::create);
        if (begun.size() >= mostAtOnce) {
            plan.goOn(TimerKey.service(service.getId()));
        }
    }

    private static boolean isDone(ClusterState state, Slot slot, CurrentSpec current) {
        return slot.tasks()
                .stream()
                .anyMatch(task -> current.inRun(task)
                        && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                        && EffectiveTaskState.accomplished(state, task));
    }

    /** Cancels the retries of a slot whose task was presumed lost or was to be moved, but completed after all. */
    private static void endRepeats(Slot slot, Plan.Draft plan) {
        for (Task task : slot.wanted()) {
            if (task.getDesired().getState() == TaskState.TASK_STATE_READY) {
                plan.takeBack(task);
            } else if (!TaskStates.ended(task)) {
                plan.desire(task, TaskState.TASK_STATE_SHUTDOWN);
            }
        }
    }

    /**
     * After a placement change, replaces the tasks that cannot have started with one task that follows the new
     * placement.
     */
    private void placeAgain(ClusterState state, Slot slot, CurrentSpec current, Plan.Draft plan) {
        List<Task> outdated = slot.wanted().stream()
                .filter(task -> task.getRevision() != current.revision() && current.inRun(task)
                        && EffectiveTaskState.holds(state, task) && !Eviction.isStartedJob(state, task))
                .toList();
        if (outdated.isEmpty()) {
            return;
        }
        // A partially applied plan may already have created the replacement.
        if (slot.wanted().stream()
                .noneMatch(task -> task.getRevision() == current.revision() && EffectiveTaskState.holds(state, task))) {
            plan.create(NewTask.inPlaceOf(ids, outdated.getLast(), current.revision()).build());
        }
        outdated.forEach(task -> plan.desire(task, TaskState.TASK_STATE_REMOVE));
    }

    private static boolean hasBegun(Slot slot, CurrentSpec current) {
        return slot.tasks().stream().anyMatch(current::inRun);
    }

    /**
     * Returns the slots to remove when the job is scaled down. Finished slots are removed last, so that their work
     * still counts.
     */
    private static List<Slot> surplus(List<Slot> slots, Service service, CurrentSpec current) {
        int surplus = slots.size() - service.getReplicated().getReplicas();
        return surplus <= 0
                ? List.of()
                : slots.stream()
                        .sorted(Comparator.comparing((Slot slot) -> slot.wanted().isEmpty() && hasBegun(slot, current))
                                .thenComparing(Comparator.comparingInt(Slot::number).reversed()))
                        .limit(surplus)
                        .toList();
    }

    /** Builds the first tasks of slots that do not exist yet. */
    private List<Task> first(ClusterState state, Service service, List<Slot> slots, int most) {
        List<Task> tasks = new ArrayList<>();
        Set<Integer> taken = slots.stream().map(Slot::number).collect(Collectors.toSet());
        int missing = Math.min(most, service.getReplicated().getReplicas() - slots.size());
        boolean fenced = missing > 0 && new RemovalFence(state).mayBlock(service);
        for (int number = 1; tasks.size() < missing; number++) {
            if (!taken.contains(number)) {
                SlotId id = new SlotId(service.getId(), number);
                Optional<Task> leaving = Slot.of(state, id).tasks().stream().filter(TaskStates::occupies)
                        .reduce((older, newer) -> newer);
                tasks.add((leaving.isPresent()
                        ? NewTask.heldBack(ids, id, service.getRevision(), leaving)
                        : NewTask.first(ids, id, service, fenced)).build());
            }
        }
        return tasks;
    }
}
