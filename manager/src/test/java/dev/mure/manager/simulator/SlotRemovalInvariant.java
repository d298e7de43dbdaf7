package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/** Checks which slots a scale-down removes, and when a global service leaves a node. */
final class SlotRemovalInvariant {
    private SlotRemovalInvariant() {}

    /** Checks the removal of a task that may be running. */
    static void check(ClusterState before, ClusterState after, Service service, Task task) {
        boolean wasAvailable = ObservedTasks.isHealthy(task)
                && before.task(task.getId()).filter(old -> ObservedTasks.isAvailable(before, old)).isPresent();
        if (service.hasReplicated()) {
            Invariant.STOP_HAS_REASON.check(
                    ObservedSlot.existingOf(after, service.getId()).size() >= service.getReplicated().getReplicas(),
                    "a service is scaled down too far", task);
            if (wasAvailable && !service.hasJob()) {
                checkVictim(before, after, service, task);
            }
            return;
        }
        TaskSpec spec = after.currentRevision(service).orElseThrow().getTask();
        Optional<Node> node =
                after.node(task.getOnlyNodeId()).filter(found -> found.getAvailability() != Node.Availability.DRAIN);
        Invariant.STOP_HAS_REASON.check(node.filter(found -> CapacityInvariant.meetsConstraints(spec, found)).isEmpty(),
                "a global task leaves an eligible node", task);
        // A move or a restore of its volume may have stopped the task in the same step.
        if (wasAvailable && !ObservedVolumes.isFenced(after, task) && !service.hasJob() && node.isPresent()
                && isBeingReleased(before, service)
                && Invariants.slotOf(before, task).desiredTasks().stream().allMatch(
                        old -> CapacityInvariant.meetsConstraints(ObservedTasks.spec(before, old), node.get()))) {
            checkExcludedNode(after, service, task);
        }
    }

    private static void checkVictim(ClusterState before, ClusterState after, Service service, Task task) {
        List<ObservedSlot> kept = ObservedSlot.existingOf(after, service.getId());
        boolean hasStages = before.rollout(service.getId())
                .filter(update -> ObservedRollouts.isUnfinishedUpdate(update) && ObservedRollouts.hasStages(update))
                .isPresent();
        if (kept.isEmpty() || hasStages || hasMembers(after, service)) {
            return;
        }
        for (ObservedSlot slot : kept) {
            ObservedSlot earlier = ObservedSlot.of(before, service.getId(), slot.number());
            Invariant.UNAVAILABLE_LEAVE_FIRST.check(earlier.isAvailable(before),
                    "a scale-down keeps an unavailable slot", task, slot.tasks());
            if (before.task(task.getId()).filter(old -> ObservedTasks.isPrimary(before, old)).isPresent()) {
                Invariant.UNAVAILABLE_LEAVE_FIRST.check(
                        earlier.tasks().stream().anyMatch(other -> ObservedTasks.isPrimary(before, other)),
                        "a scale-down removes the primary before a replica", task, slot.tasks());
            }
        }
    }

    private static boolean hasMembers(ClusterState state, Service service) {
        ContainerSpec container = state.currentRevision(service).orElseThrow().getTask().getContainer();
        return (service.hasMaxUnavailable() ? container : container.getMountsList()).toString().contains(".Task.Slot");
    }

    /** Otherwise only a change of the node can have excluded it. */
    private static boolean isBeingReleased(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(rollout -> rollout.getToRevision() == service.getRevision())
                .map(rollout -> !rollout.hasCompletedAt())
                .orElseGet(() -> !state.currentRevision(service).orElseThrow().getStable());
    }

    /** Checks the stop of an available task whose node only the new release excludes. */
    private static void checkExcludedNode(ClusterState state, Service service, Task task) {
        Optional<Rollout> rollout =
                state.rollout(service.getId()).filter(found -> found.getToRevision() == service.getRevision());
        Invariant.EXCLUDED_NODES_LAST.check(RolloutInvariants.isSlotStarted(rollout, task.getSlot()),
                "a release gives up a node outside its rollout", task);
        boolean isFirst = rollout.orElseThrow().getSlotsList().stream()
                .noneMatch(slot -> slot.getExcluded() && slot.getSettledClockMillis() > 0);
        if (ObservedRollouts.isRollback(rollout.get()) || !isFirst) {
            return;
        }
        ObservedRelease current = new ObservedRelease(state, service);
        Invariant.EXCLUDED_NODES_LAST.check(
                state.tasksOfService(service.getId()).stream().filter(current::isUpToDate).anyMatch(
                        other -> other.getStatus().getRunningClockMillis() > 0
                                || ObservedTasks.hasSucceeded(state, other)),
                "a node is given up before the release has run elsewhere", task);
    }
}
