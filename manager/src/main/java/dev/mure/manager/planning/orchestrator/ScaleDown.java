package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the slots to remove when a service is scaled down. Each node's first replica is kept before any node's
 * second, so that the remaining replicas stay spread. Among equals, running replicas are kept first, then those with
 * lower slot numbers. Slots that have no node, or that have two tasks because they are being replaced, are removed
 * first. Unlike in SwarmKit, the choice is deterministic.
 */
final class ScaleDown {

    private final ClusterState state;

    ScaleDown(ClusterState state) {
        this.state = state;
    }

    /** Returns the slots to remove so that {@code keep} slots remain. */
    List<Slot> surplus(List<Slot> slots, int keep) {
        Map<String, Integer> replicasByNode = new HashMap<>();
        List<Ranked> ranked = new ArrayList<>();
        slots.stream()
                .sorted(Comparator.comparing((Slot slot) -> !isRunning(slot)).thenComparingInt(Slot::number))
                .forEach(slot -> ranked.add(new Ranked(slot, indexOnNode(slot, replicasByNode))));
        return ranked.stream()
                .sorted(Comparator.comparingInt(Ranked::indexOnNode)
                        .thenComparing(entry -> !isRunning(entry.slot()))
                        .thenComparingInt(entry -> entry.slot().number()))
                .skip(keep)
                .map(Ranked::slot)
                .toList();
    }

    private int indexOnNode(Slot slot, Map<String, Integer> replicasByNode) {
        List<Task> holding = slot.tasks().stream().filter(task -> EffectiveTaskState.holdsSlot(state, task)).toList();
        return holding.size() == 1 && !EffectiveTaskState.isUnassigned(holding.getFirst())
                ? replicasByNode.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                : Integer.MAX_VALUE;
    }

    private boolean isRunning(Slot slot) {
        return slot.tasks().stream().anyMatch(task -> EffectiveTaskState.holdsSlot(state, task) && TaskStates.isRunning(task));
    }

    private record Ranked(Slot slot, int indexOnNode) {}
}
