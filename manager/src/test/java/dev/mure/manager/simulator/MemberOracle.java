package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Watches a service whose slots are members, and whose releases are all good. */
final class MemberOracle {

    /** Enough for an election, and for preparing and starting a task twice. */
    private static final long REFILL_MILLIS = 30_000;

    private final Simulation simulation;
    private final String serviceId;
    private final int maxUnavailable;
    /** By the id of a task that a user has asked to restart, the successors that have started. */
    private final Map<String, Set<String>> successors = new TreeMap<>();
    private final Map<Integer, Long> emptySince = new TreeMap<>();

    MemberOracle(Simulation simulation, String serviceId, int maxUnavailable) {
        this.simulation = simulation;
        this.serviceId = serviceId;
        this.maxUnavailable = maxUnavailable;
    }

    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        for (String id : Invariants.changedTasks(transaction)) {
            after.task(id).ifPresent(task -> {
                if (isLeaving(after, task) && before.task(id).filter(MemberOracle::isRemoved).isEmpty()) {
                    checkDeparture(after, task);
                }
                checkSuccessor(after, task);
            });
        }
        transaction.getMutationsList().stream().filter(Mutation::hasRestartSlot)
                .forEach(restart -> successors.putIfAbsent(restart.getRestartSlot(), new TreeSet<>()));
    }

    private void checkSuccessor(ClusterState state, Task task) {
        Set<String> started = successors.get(task.getPredecessorId());
        // An update may take over, and replace its own new task.
        if (started != null && TaskStates.hasStarted(task) && state.task(task.getPredecessorId())
                .filter(old -> old.getRevision() == task.getRevision()).isPresent()) {
            started.add(task.getId());
            Invariant.SLOT_RESTARTS_ONCE.check(started.size() == 1, "a slot restarts twice", started);
        }
    }

    private static boolean isLeaving(ClusterState state, Task task) {
        return ObservedTasks.isRunning(state, task) && isRemoved(task);
    }

    private static boolean isRemoved(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_REMOVE;
    }

    private void checkDeparture(ClusterState state, Task task) {
        List<Integer> numbers = ObservedSlot.existingOf(state, serviceId).stream().map(ObservedSlot::number).toList();
        Invariant.MEMBERS_LEAVE_FROM_THE_TOP.check(numbers.isEmpty() || numbers.getLast() == numbers.size(),
                "a member leaves before a higher one", task, numbers);
        List<Integer> leaving = state.tasksOfService(serviceId).stream().filter(other -> isLeaving(state, other))
                .map(Task::getSlot).filter(slot -> !numbers.contains(slot)).distinct().toList();
        Invariant.MEMBERS_LEAVE_FROM_THE_TOP.check(leaving.size() <= maxUnavailable, "too many members leave at once",
                leaving);
    }

    /** Checks that a slot which has had a process gets another, while its registry is away. Call every few seconds. */
    void checkSlots() {
        ClusterState state = simulation.log().state();
        long now = simulation.timeline().now();
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, serviceId);
        emptySince.keySet().retainAll(slots.stream().map(ObservedSlot::number).toList());
        for (ObservedSlot slot : slots) {
            boolean hasProcess = simulation.agents().stream().flatMap(agent -> agent.containers().stream())
                    .anyMatch(container -> container.task.getSlot() == slot.number() && container.isAlive());
            boolean hasRun = slot.tasks().stream().anyMatch(task -> TaskStates.hasStarted(task)
                    && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE);
            if (hasProcess || !hasRun) {
                emptySince.remove(slot.number());
            } else {
                emptySince.putIfAbsent(slot.number(), now);
            }
            if (slot.desiredTasks().stream().anyMatch(task -> task.getStatus().getRegistryTrouble())) {
                Invariant.REGISTRY_EMPTIES_NO_SLOT.check(
                        now - emptySince.getOrDefault(slot.number(), now) < REFILL_MILLIS, "a slot stays empty",
                        slot.tasks());
            }
        }
    }

    void checkRestartsDone() {
        ClusterState state = simulation.log().state();
        successors.keySet().forEach(id -> Invariant.SLOT_RESTARTS_ONCE
                .check(state.task(id).filter(TaskStates::isLive).isEmpty(), "a restart is lost", id));
    }
}
