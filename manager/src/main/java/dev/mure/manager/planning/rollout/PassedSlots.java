package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Finds the slots that a rollout passes. Such a slot has no task on a live node, did not lose its node during its own
 * turn, and would find none with the new revision either. It gets no lane and no deadline, and counts towards neither
 * the stages nor the failure ratio. The test is repeated at each step.
 */
public final class PassedSlots {

    private PassedSlots() {}

    /**
     * Returns the passed slots. If all would be passed, none is, so that a release that fits nowhere fails.
     *
     * @param hasOtherSlots true if the service has, or is about to get, slots that are not listed
     * @param hadNodeInTurn tests a slot's number
     */
    static List<SlotTransition> among(ClusterState state, Service service, List<SlotTransition> transitions,
            boolean hasOtherSlots, IntPredicate hadNodeInTurn, long nowMillis) {
        List<SlotTransition> empty = transitions.stream()
                .filter(slot -> !hasNode(state, slot.slot()) && !hadNodeInTurn.test(slot.number())).toList();
        if (empty.isEmpty()) {
            return empty;
        }
        Predicate<Task> rejects = Scheduler.rejects(state, nowMillis);
        MoveFence moves = new MoveFence(state);
        List<SlotTransition> passed = new ArrayList<>();
        for (SlotTransition slot : empty) {
            Task task = slot.successor().orElseGet(() -> NewTask.gated(() -> "slot-" + slot.number(), slot.slot().id(),
                    service.getRevision(), Optional.of(slot.slot().tasks().getLast())).build());
            boolean rejected =
                    slot.successor().isPresent() ? EffectiveTaskState.isUnschedulable(task) : rejects.test(task);
            // A slot that waits for a move gets its node afterwards.
            if (rejected && moves.moveOf(task).isEmpty()) {
                passed.add(slot);
            }
        }
        return hasOtherSlots || passed.size() < transitions.stream().filter(slot -> !slot.isExcluded()).count()
                ? passed
                : List.of();
    }

    /** True if a task of the slot is on a node that is not down. A task that has just ended there still counts. */
    public static boolean hasNode(ClusterState state, Slot slot) {
        for (Task task : slot.tasks()) {
            if ((TaskStates.isDesired(task) || !TaskStates.isTerminal(task))
                    && state.node(task.getNodeId()).filter(node -> node.getState() != NodeState.NODE_STATE_DOWN)
                            .isPresent()) {
                return true;
            }
        }
        return false;
    }

    /** True if the service has a slot that may be passed, depending on the room that other services leave. */
    static boolean mayExist(ClusterState state, Service service) {
        return state.slotIndex(service.getId()).unsteady().stream()
                .map(number -> Slot.of(state, new SlotId(service.getId(), number)))
                .anyMatch(slot -> slot.exists() && !hasNode(state, slot));
    }

    /**
     * True if the slot says nothing about the current release, because no node has room for it, or because it is pinned
     * to a node that takes no tasks.
     */
    public static boolean waitsForNode(ClusterState state, Service service, Slot slot) {
        String pinnedNodeId = slot.tasks().getLast().getOnlyNodeId();
        boolean skipped = !pinnedNodeId.isEmpty()
                && state.node(pinnedNodeId).filter(HeldNodes::isReadyAndNotHeld).filter(NodeConditions::isActive)
                        .isEmpty();
        return !service.hasJob() && (skipped
                || (!hasNode(state, slot)
                        && slot.desiredTasks().stream().anyMatch(EffectiveTaskState::isUnschedulable)));
    }
}
