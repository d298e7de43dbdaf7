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
        Map<String, Integer> copies = new HashMap<>();
        List<Ranked> ranked = new ArrayList<>();
        slots.stream()
                .sorted(Comparator.comparing((Slot slot) -> !running(slot)).thenComparingInt(Slot::number))
                .forEach(slot -> ranked.add(new Ranked(slot, copyIndex(slot, copies))));
        return ranked.stream()
                .sorted(Comparator.comparingInt(Ranked::copyIndex)
                        .thenComparing(entry -> !running(entry.slot()))
                        .thenComparingInt(entry -> entry.slot().number()))
                .skip(keep)
                .map(Ranked::slot)
                .toList();
    }

    private int copyIndex(Slot slot, Map<String, Integer> copies) {
        List<Task> holding = slot.tasks().stream().filter(task -> EffectiveTaskState.holds(state, task)).toList();
        return holding.size() == 1 && !EffectiveTaskState.unassigned(holding.getFirst())
                ? copies.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                : Integer.MAX_VALUE;
    }

    private boolean running(Slot slot) {
        return slot.tasks().stream().anyMatch(task -> EffectiveTaskState.holds(state, task) && TaskStates.running(task));
    }

    private record Ranked(Slot slot, int copyIndex) {}
}
