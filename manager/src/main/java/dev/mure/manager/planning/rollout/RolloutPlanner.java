package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts a rollout when slots do not run the current revision, replaces a rollout that a newer update has superseded,
 * and advances the existing rollout by one step.
 */
public final class RolloutPlanner implements Planner {

    private final IdSource ids;

    /**
     * Creates the planner.
     *
     * @param ids the source of ids for new tasks
     */
    public RolloutPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : servicesToReconcile(state, changed)) {
            if (!service.getRemoved() && !service.hasJob()
                    && (changed.services().contains(service.getId()) || needsReconcile(state, service))) {
                plan(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    /**
     * A node change also affects all global services, because a pinned task may wait for the node without being
     * assigned to it, and all services with constraints, which the node may no longer meet. Any change may
     * make room for a passed slot.
     */
    private static List<Service> servicesToReconcile(ClusterState state, Changes changed) {
        List<Service> affected = changed.affectedServicesIn(state);
        Set<String> ids = affected.stream().map(Service::getId).collect(Collectors.toSet());
        return Stream.concat(affected.stream(), state.services().stream()
                .filter(service -> !ids.contains(service.getId())
                        && ((!changed.nodes().isEmpty() && dependsOnNodes(state, service))
                                || (state.rollout(service.getId()).filter(RolloutStates::isUnfinished).isPresent()
                                        && PassedSlots.mayExist(state, service)))))
                .toList();
    }

    /**
     * True if a service must be reconciled although the service itself is unchanged. Normally only a change of the
     * service requires a new rollout, but an active rollout must track its tasks. There are two exceptions: a node of a
     * global service that was down during an update still needs that update, and a task that a placement-only update
     * left in place needs it once its node no longer meets the constraints.
     */
    private static boolean needsReconcile(ClusterState state, Service service) {
        return dependsOnNodes(state, service) || state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished)
                .isPresent();
    }

    private static boolean dependsOnNodes(ClusterState state, Service service) {
        return service.hasGlobal() || state.currentRevision(service)
                .filter(revision -> revision.getTask().getPlacement().getConstraintsCount() > 0)
                .isPresent();
    }

    private void plan(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
        Optional<Rollout> existing = state.rollout(service.getId());
        // Before the rollout can be replaced, and its verdict or its rollback be forgotten.
        existing.ifPresent(rollout -> RevisionMarks.impliedBy(state, service, rollout).forEach(plan::put));
        Optional<Service> rolledBack = Rollback.unfinished(state, service, existing);
        if (rolledBack.isPresent()) {
            plan.put(rolledBack.get());
            return;
        }
        ActiveSlots slots = ActiveSlots.of(state, service, nowMillis);
        List<SlotTransition> transitions = SlotTransition.allOf(state, service, slots.slots());
        for (SlotTransition transition : transitions) {
            transition.superfluous().forEach(task -> StopGate.cancelRedundant(state, task, plan));
        }
        Optional<Rollout> current = currentRollout(state, service, transitions, existing, nowMillis);
        if (current.isPresent()) {
            Plan.Builder taskPlan = new Plan.Builder();
            Rollout next = RolloutRound.advance(state, service, current.get(), slots, transitions, ids, nowMillis,
                    taskPlan);
            if (next.getToRevision() != service.getRevision()
                    && state.revision(service.getId(), next.getToRevision()).isEmpty()) {
                // A rollback that keeps rotated content needs a new revision.
                plan.put(new RollbackTargets(state, service).automaticTarget().orElseThrow());
            }
            if (!existing.equals(Optional.of(next))) {
                // Store the rollout first, so that no slot is modified before it is recorded as started, even if the
                // plan is only partially applied.
                plan.put(next);
            }
            plan.add(taskPlan);
        } else if (existing.isPresent()) {
            plan.removeRollout(service.getId());
        }
    }

    /**
     * Returns the rollout to the service's revision: the existing rollout, or a new one if slots need updating. Empty
     * if the existing rollout targets another revision and no slot needs updating, as when an update is reverted before
     * it started.
     */
    private static Optional<Rollout> currentRollout(ClusterState state, Service service,
            List<SlotTransition> transitions,
            Optional<Rollout> existing,
            long nowMillis) {
        return existing.filter(rollout -> rollout.getToRevision() == service.getRevision())
                .filter(rollout -> RolloutStates.isUnfinished(rollout)
                        || transitions.stream().noneMatch(SlotTransition::isDirty))
                .or(() -> RolloutStart.forUpdate(state, service, transitions, existing, nowMillis));
    }
}
