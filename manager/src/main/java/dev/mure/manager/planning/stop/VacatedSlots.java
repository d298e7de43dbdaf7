package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import java.util.List;

/**
 * The removed slots of a global service that still count against its explicit budget. One counts until its task has
 * exited. That of a drained node counts until the node takes tasks again, leaves or is excluded; its task is
 * retained as the record of that.
 */
public final class VacatedSlots {

    private VacatedSlots() {}

    static List<Slot> of(ClusterState state, Service service) {
        return hasBudget(service)
                ? state.slotIndex(service.getId()).unsteady().stream()
                        .map(number -> Slot.of(state, new SlotId(service.getId(), number)))
                        .filter(slot -> !slot.exists() && slot.tasks().stream()
                                .anyMatch(task -> !EffectiveTaskState.isReleased(state, task)
                                        || recordsDrain(state, task)))
                        .toList()
                : List.of();
    }

    /** True if the task shows that a drain has taken the service off a node on which it belongs. */
    public static boolean recordsDrain(ClusterState state, Task task) {
        return task.getDesired().getStopCause() == StopCause.STOP_CAUSE_DRAIN && !task.getOnlyNodeId().isEmpty()
                && state.service(task.getServiceId()).filter(VacatedSlots::hasBudget).flatMap(state::currentRevision)
                        .map(NodeSelector::of)
                        .flatMap(selector -> state.node(task.getNodeId())
                                .filter(node -> !node.getLeaving() && selector.mayKeepSlot(node)
                                        && !selector.mayGetSlot(node)))
                        .isPresent();
    }

    private static boolean hasBudget(Service service) {
        return service.hasGlobal() && service.hasMaxUnavailable() && !service.hasJob() && !service.getRemoved();
    }
}
