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
import java.util.stream.Stream;

/**
 * Chooses the slots that a replicated service or job has too many, for the planners and for plans. Unlike in SwarmKit,
 * the choice is deterministic.
 */
public record ScaleDown(ClusterState state, Service service) {

    private static final int MAX_NAMED_SLOTS = 100;

    /** The best first. */
    private enum Availability {
        AVAILABLE, STARTING, UNHEALTHY, WITHOUT_NODE
    }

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
     * Available replicas are kept first, and of these the primaries, the newest first. Among equals, each node's first
     * replica is kept before any node's second, so that the rest stay spread, and then the lower slot. A slot that has no
     * node, or has two tasks because it is being replaced, comes last among its equals.
     */
    private List<Slot> byUseAndSpread(List<Slot> slots) {
        Comparator<Slot> byUse = Comparator.comparing(this::availability)
                .thenComparing(Comparator.comparingLong(this::primarySinceMillis).reversed());
        Map<String, Integer> replicasByNode = new HashMap<>();
        List<Ranked> ranked = new ArrayList<>();
        slots.stream().sorted(byUse).forEach(slot -> ranked.add(new Ranked(slot, indexOnNode(slot, replicasByNode))));
        return ranked.stream().sorted(Comparator.comparing(Ranked::slot, byUse).thenComparingInt(Ranked::indexOnNode))
                .map(Ranked::slot).toList();
    }

    private int indexOnNode(Slot slot, Map<String, Integer> replicasByNode) {
        List<Task> holding = holding(slot).toList();
        return holding.size() == 1 && !EffectiveTaskState.isUnassigned(holding.getFirst())
                ? replicasByNode.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                : Integer.MAX_VALUE;
    }

    private Availability availability(Slot slot) {
        List<Task> placed = holding(slot).filter(task -> !EffectiveTaskState.isUnassigned(task)).toList();
        if (placed.isEmpty()) {
            return Availability.WITHOUT_NODE;
        }
        if (placed.stream().anyMatch(TaskStates::isAvailable)) {
            return Availability.AVAILABLE;
        }
        return placed.stream().anyMatch(TaskStates::isKeptUnhealthy) ? Availability.UNHEALTHY : Availability.STARTING;
    }

    private long primarySinceMillis(Slot slot) {
        return holding(slot).filter(TaskStates::isPrimary).mapToLong(task -> task.getStatus().getPrimaryClockMillis())
                .max().orElse(Long.MIN_VALUE);
    }

    private Stream<Task> holding(Slot slot) {
        return slot.tasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task));
    }
}
