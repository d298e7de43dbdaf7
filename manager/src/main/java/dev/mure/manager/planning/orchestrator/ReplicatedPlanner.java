package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maintains as many slots as the service has replicas. Scaling up fills the lowest free slot numbers with the current
 * revision; scaling down removes slots so that the rest stay spread across nodes. This planner only counts slots; the
 * rollout and restart planners decide which task runs in them. {@link StageScaling} has the exceptions during an update.
 */
final class ReplicatedPlanner implements Planner {

    private final IdSource ids;
    private final int batchSize;

    ReplicatedPlanner(IdSource ids, int batchSize) {
        this.ids = ids;
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.servicesIn(state)) {
            if (!service.getRemoved() && service.hasReplicated() && !service.hasJob()
                    && Slot.count(state, service.getId()) != service.getReplicated().getReplicas()) {
                reconcile(state, service, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, Plan.Builder plan) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        int replicas = service.getReplicated().getReplicas();
        int nextSize = Math.clamp(replicas, slots.size() - batchSize, slots.size() + batchSize);
        if (slots.size() < nextSize) {
            scaleUp(state, service, slots, nextSize, plan);
        } else if (slots.size() > nextSize) {
            new ScaleDown(state).surplus(service, slots, nextSize).forEach(plan::remove);
        }
        if (nextSize != replicas) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
    }

    private void scaleUp(ClusterState state, Service service, List<Slot> slots, int replicas, Plan.Builder plan) {
        Set<Integer> usedNumbers = slots.stream().map(Slot::number).collect(Collectors.toSet());
        int missing = replicas - slots.size();
        StartGate gate = new StartGate(state);
        long revision = StageScaling.revisionOfNewSlots(state, service);
        for (int number = 1; missing > 0; number++) {
            if (!usedNumbers.contains(number)) {
                plan.create(firstTask(state, service, new SlotId(service.getId(), number), revision, gate));
                missing--;
            }
        }
    }

    /**
     * A reused slot number may still have a task that is stopping or was lost with its node. The new task is then gated
     * until that task has terminated.
     */
    private Task firstTask(ClusterState state, Service service, SlotId id, long revision, StartGate gate) {
        Optional<Task> stopping = Slot.of(state, id)
                .tasks()
                .stream()
                .filter(TaskStates::occupiesNode)
                .reduce((older, newer) -> newer);
        return stopping.isPresent()
                ? NewTask.gated(ids, id, revision, stopping).build()
                : NewTask.firstInSlot(ids, id, service, gate).setRevision(revision).build();
    }

    /**
     * Chooses the slots to remove when a service is scaled down. Each node's first replica is kept before any node's
     * second, so that the remaining replicas stay spread. Among equals, running replicas are kept first, then those with
     * lower slot numbers. Slots that have no node, or that have two tasks because they are being replaced, are removed
     * first. Unlike in SwarmKit, the choice is deterministic.
     */
    private static final class ScaleDown {

        private final ClusterState state;

        ScaleDown(ClusterState state) {
            this.state = state;
        }

        /** Returns the slots to remove so that {@code keep} slots remain. */
        List<Slot> surplus(Service service, List<Slot> slots, int keep) {
            Map<String, Integer> replicasByNode = new HashMap<>();
            List<Ranked> ranked = new ArrayList<>();
            slots.stream()
                    .sorted(Comparator.comparing((Slot slot) -> !isRunning(slot)).thenComparingInt(Slot::number))
                    .forEach(slot -> ranked.add(new Ranked(slot, indexOnNode(slot, replicasByNode))));
            List<Slot> bySpread = ranked.stream()
                    .sorted(Comparator.comparingInt(Ranked::indexOnNode)
                            .thenComparing(entry -> !isRunning(entry.slot()))
                            .thenComparingInt(entry -> entry.slot().number()))
                    .map(Ranked::slot)
                    .toList();
            Set<Integer> forStage = StageScaling.slotsToKeep(state, service, bySpread);
            return bySpread.stream()
                    .sorted(Comparator.comparing(slot -> !forStage.contains(slot.number())))
                    .skip(keep)
                    .toList();
        }

        private int indexOnNode(Slot slot, Map<String, Integer> replicasByNode) {
            List<Task> holding =
                    slot.tasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).toList();
            return holding.size() == 1 && !EffectiveTaskState.isUnassigned(holding.getFirst())
                    ? replicasByNode.merge(holding.getFirst().getNodeId(), 1, Integer::sum)
                    : Integer.MAX_VALUE;
        }

        private boolean isRunning(Slot slot) {
            return slot.tasks().stream()
                    .anyMatch(task -> EffectiveTaskState.fillsSlot(state, task) && TaskStates.isRunning(task));
        }

        private record Ranked(Slot slot, int indexOnNode) {}
    }
}
