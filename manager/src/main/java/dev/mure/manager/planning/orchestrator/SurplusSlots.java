package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.rollout.GlobalPlacement;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RemovedSlots;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Describes the slots that a service has yet to remove, for plans.
 *
 * @param state the state after the change, before the planners have seen it
 */
public record SurplusSlots(ClusterState state, Service service) {

    private static final int MAX_NAMED_SLOTS = 100;

    /** Describes the slots; empty if there are none. */
    public Optional<RemovedSlots> plan() {
        List<Slot> surplus = among(Slot.existingOf(state, service.getId()));
        if (surplus.isEmpty()) {
            return Optional.empty();
        }
        RemovedSlots.Builder plan = RemovedSlots.newBuilder().setCount(surplus.size())
                .setCause(service.hasGlobal() ? StopCause.STOP_CAUSE_PLACEMENT : StopCause.STOP_CAUSE_SCALE_DOWN)
                .setIncludesPrimary(surplus.stream().anyMatch(slot -> VictimRank.of(state, slot).isPrimary()));
        for (Slot slot : surplus.stream().sorted(Comparator.comparingInt(Slot::number).reversed())
                .limit(MAX_NAMED_SLOTS).toList()) {
            plan.addNumbers(slot.number());
            state.node(slot.tasks().getLast().getOnlyNodeId()).ifPresent(node -> plan.addNodeNames(node.getName()));
        }
        Members members = new Members(state, service);
        if (members.leaveInTurn() && members.maxLeaving() < surplus.size()) {
            plan.setAtOnce(members.maxLeaving());
        }
        return Optional.of(plan.build());
    }

    List<Slot> among(List<Slot> slots) {
        if (service.hasReplicated()) {
            return new ScaleDown(state, service).surplus(slots);
        }
        GlobalPlacement placement = new GlobalPlacement(state, service);
        return service.hasJob() ? List.of() : slots.stream().filter(placement::excludes).toList();
    }
}
