package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeMove;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that updates, rollbacks and drains never take more slots out of service than the disruption budget allows.
 * Tracks the disrupted slots itself, whereas the planners derive them from the state.
 */
final class DisruptionBudgetInvariant {

    private final Map<String, Set<Integer>> disruptedSlots = new HashMap<>();

    /** By service id, the nodes that a drain has taken from a global service with an explicit budget. */
    private final Map<String, Set<String>> drainedNodes = new HashMap<>();

    /** Checks the budget when a running task is stopped and no other task of its slot is running. */
    void onSlotStopped(ClusterState before, ClusterState after, Service service, Task task) {
        int slot = task.getSlot();
        Set<Integer> slots = disruptedSlots.computeIfAbsent(service.getId(), id -> new TreeSet<>());
        slots.removeIf(number -> !isRecovering(after, service, number));
        slots.add(slot);
        Set<Integer> unavailable = new TreeSet<>(slots);
        if (!isRecovering(after, service, slot)) {
            // The slot's data pins it to the node that it is leaving. The planners do not wait for it, so other slots
            // may have followed in the same transaction.
            unavailable.removeIf(other -> other != slot
                    && !isUnavailable(before, ObservedSlot.of(before, service.getId(), other)));
        }
        if (service.hasMaxUnavailable()) {
            checkExplicitBudget(before, after, service, task);
        } else {
            Invariant.DISRUPTION_BUDGET.check(
                    unavailable.size() <= Math.max(maxUnavailable(before, service), maxUnavailable(after, service)),
                    "too many slots are out of service", service.getId(), unavailable);
        }
    }

    /** Checks the stop of a global task that leaves its node, which only an explicit budget paces. */
    void onNodeLeft(ClusterState before, ClusterState after, Service service, Task task) {
        if (service.hasMaxUnavailable()) {
            checkExplicitBudget(before, after, service, task);
        }
    }

    /** A move may exceed an explicit budget, but only while no other slot is down. */
    void onMoveStopped(ClusterState before, ClusterState after, Service service, Task task) {
        if (!service.hasMaxUnavailable()) {
            return;
        }
        Set<String> down = outOfService(before, after, service, true);
        // A plan may be applied in parts, so some of the move's tasks may have stopped already.
        Set<String> moved = after.tasksOfService(service.getId()).stream()
                .filter(other -> other.getNodeId().equals(task.getNodeId()))
                .map(DisruptionBudgetInvariant::place).collect(Collectors.toSet());
        Invariant.DISRUPTION_BUDGET.check(moved.containsAll(down) || down.size() <= limit(before, after, service),
                "a move takes too many slots out of service", task, down);
    }

    private void checkExplicitBudget(ClusterState before, ClusterState after, Service service, Task task) {
        boolean byRollback = after.rollout(service.getId()).filter(ObservedRollouts::isRollback)
                .filter(rollback -> rollback.getSlotsList().stream().anyMatch(slot -> slot.getSlot() == task.getSlot()))
                .isPresent() && !new ObservedRelease(after, service).isUpToDate(task);
        Set<String> down = outOfService(before, after, service, !byRollback);
        down.add(place(task));
        Invariant.DISRUPTION_BUDGET.check(down.size() <= limit(before, after, service),
                "more slots are out of service than max-unavailable allows", task, down);
    }

    /**
     * Returns the slots, or the nodes of a global service, that count against an explicit budget. That is every slot
     * without an available task, unless the transaction has only just added it.
     */
    private Set<String> outOfService(ClusterState before, ClusterState after, Service service,
            boolean withAbsentNodes) {
        Set<String> down = new TreeSet<>();
        for (ObservedSlot slot : ObservedSlot.existingOf(after, service.getId())) {
            if (!slot.isAvailable(after) && ObservedSlot.of(before, service.getId(), slot.number()).exists()
                    && !neverHadItsTask(slot)
                    && (withAbsentNodes || ObservedTasks.hasUsableNode(after, slot.tasks().getLast()))) {
                down.add(place(slot.tasks().getLast()));
            }
        }
        if (service.hasGlobal()) {
            after.tasksOfService(service.getId()).stream()
                    .filter(task -> !ObservedTasks.isReleased(after, task) && !Invariants.slotOf(after, task).exists()
                            && (withAbsentNodes || ObservedTasks.hasUsableNode(after, task)))
                    .forEach(task -> down.add(place(task)));
            down.addAll(withAbsentNodes ? drainedNodes.getOrDefault(service.getId(), Set.of()) : Set.of());
        }
        return down;
    }

    private static boolean neverHadItsTask(ObservedSlot slot) {
        return !slot.pinnedNodeId().isEmpty()
                && slot.tasks().stream().allMatch(task -> ObservedTasks.isUnassigned(task) && !task.hasRestart());
    }

    private static String place(Task task) {
        return task.getOnlyNodeId().isEmpty() ? "slot " + task.getSlot() : task.getOnlyNodeId();
    }

    /** A percentage refers to all slots, including those that a global service is leaving. */
    private static int limit(ClusterState before, ClusterState after, Service service) {
        int slots = Stream.of(before, after).mapToInt(state -> service.hasGlobal()
                ? (int) state.tasksOfService(service.getId()).stream().mapToInt(Task::getSlot).distinct().count()
                : ObservedSlot.existingOf(state, service.getId()).size()).max().orElseThrow();
        return Math.max(1, slotCount(service.getMaxUnavailable(), slots));
    }

    /** Records the drains of global services, and forgets those that no longer count. Precedes the checks. */
    void onApplied(ClusterState before, ClusterState after) {
        for (Service service : after.services()) {
            if (!service.hasGlobal() || !service.hasMaxUnavailable() || service.getRemoved()) {
                drainedNodes.remove(service.getId());
                continue;
            }
            Set<String> nodes = drainedNodes.computeIfAbsent(service.getId(), _ -> new TreeSet<>());
            before.tasksOfService(service.getId()).stream().filter(task -> ObservedTasks.isServing(before, task))
                    .flatMap(task -> after.task(task.getId()).stream())
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_REMOVE)
                    .forEach(task -> nodes.add(task.getNodeId()));
            TaskSpec spec = after.currentRevision(service).orElseThrow().getTask();
            nodes.removeIf(id -> after.node(id)
                    .filter(node -> node.getAvailability() != Node.Availability.ACTIVE && !node.getLeaving()
                            && CapacityInvariant.meetsConstraints(spec, node))
                    .isEmpty());
        }
    }

    /** Drops the slots that have recovered. Called after each transaction. */
    void pruneRecovered(ClusterState after, Service service) {
        Set<Integer> slots = disruptedSlots.get(service.getId());
        if (slots != null) {
            slots.removeIf(number -> !isRecovering(after, service, number));
        }
    }

    /**
     * True if the slots that are down for good may leave no room for another stop. By default, only kept tasks count for
     * that long.
     */
    static boolean isUsedUp(ClusterState state, Service service) {
        long down = state.tasksOfService(service.getId()).stream().map(Task::getSlot).distinct()
                .map(number -> ObservedSlot.of(state, service.getId(), number))
                .filter(slot -> !slot.isAvailable(state))
                .filter(slot -> service.hasMaxUnavailable()
                        ? slot.exists() || (service.hasGlobal() && isAbsent(state, slot.pinnedNodeId()))
                        : slot.tasks().stream().anyMatch(task -> ObservedTasks.isServing(state, task)))
                .count();
        return down >= maxUnavailable(state, service);
    }

    /** True if the move waits after its first copy, because its tasks exceed an explicit budget while another slot is down. */
    static boolean holdsMove(ClusterState state, VolumeMove move) {
        if (move.getPhase() != VolumeMove.Phase.COPYING || move.hasRestore()) {
            return false;
        }
        return state.services().stream().filter(Service::hasMaxUnavailable).anyMatch(service -> {
            List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
            long down = slots.stream().filter(slot -> !slot.isAvailable(state)).count();
            long moved = slots.stream().filter(slot -> slot.tasks().stream()
                    .anyMatch(task -> ObservedTasks.isAvailable(state, task)
                            && task.getNodeId().equals(move.getSourceNodeId())
                            && ObservedVolumes.movesOf(state, task).anyMatch(move::equals)))
                    .count();
            return down > 0 && moved > 0 && down + moved > maxUnavailable(state, service);
        });
    }

    private static boolean isAbsent(ClusterState state, String nodeId) {
        return state.node(nodeId).isPresent() && !ObservedTasks.acceptsTasks(state, nodeId);
    }

    static int maxUnavailable(ClusterState state, Service service) {
        int slots = ObservedSlot.existingOf(state, service.getId()).size();
        return service.hasMaxUnavailable()
                ? Math.max(1, slotCount(service.getMaxUnavailable(), slots))
                : lanes(policy(state, service).getParallelism(), slots);
    }

    /** Returns the update policy in effect. */
    private static UpdateConfig policy(ClusterState state, Service service) {
        return state.rollout(service.getId())
                .filter(ObservedRollouts::isInProgress)
                .map(Rollout::getPolicy)
                .orElse(service.getUpdate());
    }

    /** Returns the number of slots that the parallelism allows to be updated concurrently. */
    static int lanes(Share parallelism, int slots) {
        if (!parallelism.hasCount() && !parallelism.hasPercent()) {
            return 1;
        }
        if (parallelism.hasCount() && parallelism.getCount() == 0) {
            return Integer.MAX_VALUE;
        }
        return Math.max(1, slotCount(parallelism, slots));
    }

    static int slotCount(Share share, int slots) {
        return share.hasPercent() ? (int) Math.ceil(share.getPercent() * slots / 100.0) : share.getCount();
    }

    private static boolean isUnavailable(ClusterState state, ObservedSlot slot) {
        return !slot.desiredTasks().isEmpty() && slot.tasks()
                .stream()
                .noneMatch(task -> ObservedTasks.fillsSlot(state, task) && TaskStates.isRunning(task));
    }

    /**
     * True if the slot is down, and counts against the default budget. The manual exempts a task that cannot be placed,
     * has failed in the update, has restarted three times in a row, or has been down for the start deadline.
     */
    private static boolean isRecovering(ClusterState state, Service service, int number) {
        ObservedSlot slot = ObservedSlot.of(state, service.getId(), number);
        List<SlotProgress> progress = state.rollout(service.getId())
                .stream()
                .flatMap(rollout -> rollout.getSlotsList().stream())
                .filter(entry -> entry.getSlot() == number)
                .toList();
        boolean abandoned = progress.stream()
                .anyMatch(entry -> !entry.getFailedTaskId().isEmpty() && entry.getSettledClockMillis() > 0);
        return !service.getRemoved() && slot.exists() && isUnavailable(state, slot) && !abandoned
                && ObservedTasks.hasUsableNode(state, slot.tasks().getLast())
                && slot.tasks().stream().anyMatch(task -> isExpectedSoon(state, service, task));
    }

    private static boolean isExpectedSoon(ClusterState state, Service service, Task task) {
        return ObservedTasks.fillsSlot(state, task) && !ObservedTasks.isUnassigned(task)
                && task.getRestart().getInARow() < 3
                && state.clockMillis() - task.getStatus().getClockMillis() < ObservedRollouts
                        .startDeadlineMillis(policy(state, service));
    }
}
