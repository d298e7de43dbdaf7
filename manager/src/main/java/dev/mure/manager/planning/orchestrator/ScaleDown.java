package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.rollout.Members;
import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.RemovedSlots;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Chooses the slots that a replicated service or job has too many, for the planners and for plans. Unlike in SwarmKit,
 * the choice is deterministic.
 */
public record ScaleDown(ClusterState state, Service service) {

    private static final int MAX_NAMED_SLOTS = 100;

    private record Ranked(Slot slot, int indexOnNode) {}

    /** Describes the slots that have yet to be removed; empty if there are none. */
    public Optional<RemovedSlots> plan() {
        List<Slot> surplus = service.hasReplicated() ? surplus(Slot.existingOf(state, service.getId())) : List.of();
        if (surplus.isEmpty()) {
            return Optional.empty();
        }
        RemovedSlots.Builder plan = RemovedSlots.newBuilder().setCount(surplus.size());
        surplus.stream().map(Slot::number).sorted(Comparator.reverseOrder()).limit(MAX_NAMED_SLOTS)
                .forEach(plan::addNumbers);
        Members members = new Members(state, service);
        if (members.leaveInTurn() && members.maxLeaving() < surplus.size()) {
            plan.setAtOnce(members.maxLeaving());
        }
        return Optional.of(plan.build());
    }

    /**
     * Returns the slots to remove, the first to go first.
     *
     * @param slots all slots, sorted by number
     */
    List<Slot> surplus(List<Slot> slots) {
        int replicas = service.getReplicated().getReplicas();
        return slots.size() <= replicas ? List.of() : bestFirst(slots).subList(replicas, slots.size()).reversed();
    }

    private List<Slot> bestFirst(List<Slot> slots) {
        if (service.hasJob()) {
            return finishedFirst(slots);
        }
        if (new Members(state, service).exist()) {
            return slots;
        }
        List<Slot> bySpread = bySpread(slots);
        Set<Integer> forStage = StageScaling.slotsToKeep(state, service, bySpread);
        return bySpread.stream().sorted(Comparator.comparing(slot -> !forStage.contains(slot.number()))).toList();
    }

    /** A job keeps its finished slots, so that their work still counts. */
    private List<Slot> finishedFirst(List<Slot> slots) {
        CurrentSpec current = new CurrentSpec(state, service);
        return slots.stream()
                .sorted(Comparator
                        .comparing(slot -> !(slot.desiredTasks().isEmpty() && JobPlanner.hasStarted(slot, current))))
                .toList();
    }

    /**
     * Each node's first replica is kept before any node's second, so that the remaining replicas stay spread. Among
     * equals, running replicas are kept first, then those with lower slot numbers. Slots that have no node, or that have
     * two tasks because they are being replaced, are removed first.
     */
    private List<Slot> bySpread(List<Slot> slots) {
        Map<String, Integer> replicasByNode = new HashMap<>();
        List<Ranked> ranked = new ArrayList<>();
        slots.stream()
                .sorted(Comparator.comparing(slot -> !isRunning(slot)))
                .forEach(slot -> ranked.add(new Ranked(slot, indexOnNode(slot, replicasByNode))));
        return ranked.stream().sorted(Comparator.comparingInt(Ranked::indexOnNode)).map(Ranked::slot).toList();
    }

    private int indexOnNode(Slot slot, Map<String, Integer> replicasByNode) {
        List<Task> holding = slot.tasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).toList();
        return holding.size() == 1 && !EffectiveTaskState.isUnassigned(holding.getFirst())
                ? replicasByNode.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                : Integer.MAX_VALUE;
    }

    private boolean isRunning(Slot slot) {
        return slot.tasks().stream()
                .anyMatch(task -> EffectiveTaskState.fillsSlot(state, task) && TaskStates.isAvailable(task));
    }
}
