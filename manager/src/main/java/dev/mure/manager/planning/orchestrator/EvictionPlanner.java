package dev.mure.manager.planning.orchestrator;

import dev.mure.features.NewFields;
import dev.mure.features.RuntimeOptions;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.orchestrator.EvictionGate.Decision;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.Restart;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Moves tasks off nodes that are drained, shut down or no longer meet the tasks' constraints. Unlike SwarmKit, it moves a few
 * tasks at a time, prepares the new task elsewhere before the old one is asked to stop, follows the order in the
 * service's update config, and respects the disruption budget. The {@link EvictionGate} decides each step.
 *
 * <p>A task that a user has asked to restart is replaced in the same way, but its successor may stay on the node.
 *
 * <p>An eviction never changes a task's spec; only a rollout does, and slots that a rollout is about to replace are
 * left to that rollout. A task that is only prepared on such a node, for an update or a restart, is prepared elsewhere
 * immediately, because that causes no disruption.
 */
final class EvictionPlanner implements Planner {

    private final IdSource ids;

    EvictionPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        boolean anyNodeEvicts = state.nodes().stream()
                .anyMatch(node -> NodeConditions.isDraining(node) || NodeConditions.isAgentTooOld(node));
        Set<String> affected = affectedBy(state, changed);
        for (Service service : changed.affectedServicesIn(state)) {
            boolean mayEvict =
                    anyNodeEvicts || affected.contains(service.getId()) || hasNodeRequirements(state, service)
                            || !state.slotIndex(service.getId()).toRestart().isEmpty();
            if (!service.getRemoved() && service.hasReplicated() && mayEvict) {
                evict(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    /**
     * Returns the services that have a task that must leave a changed node, or a successor that may no longer be
     * needed. In a large cluster nodes change constantly, and most changes do not justify scanning all slots of their
     * services.
     */
    private static Set<String> affectedBy(ClusterState state, Changes changed) {
        return changed.slotsIn(state)
                .stream()
                .filter(slot -> changed.nodes().isEmpty() ? hasTwinTasks(slot) : mayHaveToEvict(state, slot))
                .map(slot -> slot.id().serviceId())
                .collect(Collectors.toSet());
    }

    /** A task that has returned with its node may begin to serve only later. */
    private static boolean hasTwinTasks(Slot slot) {
        List<Task> desired = slot.desiredTasks();
        return desired.size() > 1 && desired.getFirst().getRevision() == desired.getLast().getRevision();
    }

    private static boolean mayHaveToEvict(ClusterState state, Slot slot) {
        return slot.desiredTasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).count() > 1
                || slot.desiredTasks().stream().anyMatch(task -> Eviction.isDue(state, task));
    }

    /** True if some nodes may be unsuitable for the service, because of its constraints, networks or options. */
    private static boolean hasNodeRequirements(ClusterState state, Service service) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(Revision::getTask)
                .anyMatch(spec -> spec.getPlacement().getConstraintsCount() > 0
                        || spec.getNetworksCount() > 0 || !RuntimeOptions.usedBy(spec).isEmpty()
                        || !NewFields.of(spec).equals(NewFields.NONE));
    }

    private void evict(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
        QuietSlots quiet = QuietSlots.of(state, service);
        List<Task> misplaced = quiet.others().stream().flatMap(slot -> slot.desiredTasks().stream())
                .filter(task -> EffectiveTaskState.waitsToStart(state, task) && Eviction.isDue(state, task)).toList();
        for (Task task : misplaced) {
            plan.create(NewTask.replacing(ids, task, task.getRevision()).build());
            StopGate.cancelRedundant(state, task, plan);
        }
        if (!misplaced.isEmpty()) {
            // The slots have changed, so they are re-evaluated in the next pass.
            return;
        }
        StartGate startGate = new StartGate(state);
        EvictionGate gate = new EvictionGate(state, service, quiet, startGate, nowMillis);
        quiet.others().forEach(
                slot -> gate.unneededSuccessor(slot).ifPresent(task -> StopGate.cancelRedundant(state, task, plan)));
        gate.reopensAt().ifPresent(at -> plan.wakeAt(TimerKey.service(service.getId()), at));
        for (Task old : gate.queue()) {
            switch (gate.decide(old)) {
                case Decision.Replace step -> {
                    plan.create(newSuccessor(state, service, old, step, startGate));
                    gate.countSuccessor();
                }
                case Decision.MayStop(Stop stop) -> gate.stops().stop(stop, plan);
                case Decision.Retry retry -> plan.wakeAt(TimerKey.service(service.getId()), retry.atMillis());
                default -> {
                    // The other waits end with a change of the state.
                }
            }
        }
    }

    /**
     * A task that matches the current spec under an older revision is replaced with the current revision, so that the
     * current placement applies.
     */
    private Task newSuccessor(ClusterState state, Service service, Task old, Decision.Replace step, StartGate gate) {
        CurrentSpec current = new CurrentSpec(state, service);
        long revision = current.isUpToDate(old) ? current.revision() : old.getRevision();
        boolean startFirst = step.mayStartFirst() && choosesStartFirst(state, service, old, revision);
        Task.Builder successor = NewTask.successor(ids, old, revision, startFirst, gate);
        step.failed().ifPresent(task -> successor.setRestart(Restart.newBuilder()
                .setInARow(task.getRestart().getInARow() + 1).setAttempts(old.getRestart().getAttempts())));
        return successor.build();
    }

    /**
     * True if the new task should start first. START_FIRST waits for capacity if necessary; AUTO falls back to stopping
     * the old task first. The result also changes with nodes that are unrelated to the service, so no slot may wait
     * because of it.
     */
    private static boolean choosesStartFirst(ClusterState state, Service service, Task old, long revision) {
        return service.getUpdate().getOrder() == UpdateConfig.Order.START_FIRST
                || state.revision(service.getId(), revision)
                        .filter(next -> ClusterCapacity.startFirstBlocker(state, service, next, old).isEmpty())
                        .isPresent();
    }
}
