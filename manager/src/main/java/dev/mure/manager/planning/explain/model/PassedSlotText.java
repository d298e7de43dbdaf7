package dev.mure.manager.planning.explain.model;

import dev.mure.manager.planning.rollout.PassedSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import java.util.List;

/** Names the slots that a completed rollout has passed. */
public final class PassedSlotText {

    private static final int MAX_NAMED_SLOTS = 12;

    private PassedSlotText() {}

    /** Returns, for example, {@code no node has room for web.4}; empty once all of them have a node, or are gone. */
    public static String of(ClusterState state, Rollout rollout) {
        List<String> names = rollout.getPassedSlotsList().stream()
                .map(number -> Slot.of(state, new SlotId(rollout.getServiceId(), number)))
                .filter(slot -> slot.exists() && !PassedSlots.hasNode(state, slot))
                .map(slot -> SlotName.of(state, slot.tasks().getLast())).toList();
        int unnamed = Math.max(0, names.size() - MAX_NAMED_SLOTS);
        return names.isEmpty()
                ? ""
                : "no node has room for " + String.join(", ", names.subList(0, names.size() - unnamed))
                        + (unnamed > 0 ? " and " + unnamed + " more" : "");
    }
}
