package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that updates, rollbacks and drains never take more slots out of service than the disruption budget allows.
 * Tracks the disrupted slots itself, whereas the planners derive them from the state.
 */
final class DisruptionBudgetInvariant {

    private final Map<String, Set<Integer>> disruptedSlots = new HashMap<>();

    /** Checks the budget when a running task is stopped and no other task of its slot is running. */
    void onSlotStopped(ClusterState before, ClusterState after, Service service, int slot) {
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
            // With an explicit max-unavailable limit, unavailable slots count whatever the cause, except those that
            // have only just been refilled.
            ObservedSlot.existingOf(after, service.getId())
                    .stream()
                    .filter(other -> isUnavailable(after, other)
                            && isUnavailable(before, ObservedSlot.of(before, service.getId(), other.number()))
                            && ObservedTasks.hasUsableNode(after, other.tasks().getLast()))
                    .forEach(other -> unavailable.add(other.number()));
        }
        Invariant.DISRUPTION_BUDGET.check(
                unavailable.size() <= Math.max(maxUnavailable(before, service), maxUnavailable(after, service)),
                "too many slots are out of service", service.getId(), unavailable);
    }

    /** Drops the slots that have recovered. Called after each transaction. */
    void pruneRecovered(ClusterState after, Service service) {
        Set<Integer> slots = disruptedSlots.get(service.getId());
        if (slots != null) {
            slots.removeIf(number -> !isRecovering(after, service, number));
        }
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
