package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the slots that a replicated service or job has too many, for the planners and for plans. Unlike in SwarmKit,
 * the choice is deterministic.
 */
record ScaleDown(ClusterState state, Service service) {

    private record Ranked(Slot slot, VictimRank rank, int indexOnNode) {}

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
        List<Slot> ranked = byUseAndSpread(slots);
        Set<Integer> forStage = StageScaling.slotsToKeep(state, service, ranked);
        return ranked.stream().sorted(Comparator.comparing(slot -> !forStage.contains(slot.number()))).toList();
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
     * Reverses the order of {@linkplain VictimRank victims}. Among equals, each node's first replica is kept before any
     * node's second, so that the rest stay spread, and then the lower slot. A slot that has no node, or has two tasks
     * because it is being replaced, comes last among its equals.
     */
    private List<Slot> byUseAndSpread(List<Slot> slots) {
        Comparator<Ranked> byUse = Comparator.comparing(Ranked::rank).reversed();
        Map<String, Integer> replicasByNode = new HashMap<>();
        List<Ranked> ranked = new ArrayList<>();
        for (Ranked next : slots.stream().map(slot -> new Ranked(slot, VictimRank.of(state, slot), 0)).sorted(byUse)
                .toList()) {
            ranked.add(new Ranked(next.slot(), next.rank(), indexOnNode(next.slot(), replicasByNode)));
        }
        return ranked.stream().sorted(byUse.thenComparingInt(Ranked::indexOnNode)).map(Ranked::slot).toList();
    }

    private int indexOnNode(Slot slot, Map<String, Integer> replicasByNode) {
        List<Task> holding = slot.tasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).toList();
        return holding.size() == 1 && !EffectiveTaskState.isUnassigned(holding.getFirst())
                ? replicasByNode.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                : Integer.MAX_VALUE;
    }
}
