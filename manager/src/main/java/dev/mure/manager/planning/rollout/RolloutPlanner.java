package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;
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
        Plan.Draft plan = new Plan.Draft();
        for (Service service : servicesToLookAt(state, changed)) {
            if (!service.getRemoved() && !service.hasJob()
                    && (changed.services().contains(service.getId()) || concerns(state, service))) {
                plan(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    /**
     * A node change also affects all global services, because a pinned task may wait for the node without being
     * assigned to it, and all services with constraints, which the node may no longer meet.
     */
    private static List<Service> servicesToLookAt(ClusterState state, Changes changed) {
        List<Service> concerned = changed.concernedServicesIn(state);
        return changed.nodes().isEmpty()
                ? concerned
                : Stream.concat(concerned.stream(),
                        state.services().stream().filter(service -> dependsOnNodes(state, service)))
                        .distinct()
                        .toList();
    }

    /**
     * True if a service must be reconciled although the service itself is unchanged. Normally only a change of the
     * service requires a new rollout, but an active rollout must track its tasks. There are two exceptions: a node of a
     * global service that was down during an update still needs that update, and a task that a placement-only update
     * left in place needs it once its node no longer meets the constraints.
     */
    private static boolean concerns(ClusterState state, Service service) {
        return dependsOnNodes(state, service) || state.rollout(service.getId())
                .filter(rollout -> RolloutStates.underWay(rollout) || RolloutStates.paused(rollout))
                .isPresent();
    }

    private static boolean dependsOnNodes(ClusterState state, Service service) {
        return service.hasGlobal() || state.currentRevision(service)
                .filter(revision -> revision.getTask().getPlacement().getConstraintsCount() > 0)
                .isPresent();
    }

    private void plan(ClusterState state, Service service, long nowMillis, Plan.Draft plan) {
        Optional<Rollout> known = state.rollout(service.getId());
        Optional<Service> back = Rollback.unfinished(service, known);
        if (back.isPresent()) {
            plan.put(back.get());
            return;
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        List<SlotTransition> moves = SlotTransition.allOf(state, service, slots);
        for (SlotTransition move : moves) {
            move.superfluous().forEach(plan::takeBack);
        }
        Optional<Rollout> current = current(state, service, moves, known, nowMillis);
        if (current.isPresent()) {
            Plan.Draft tasks = new Plan.Draft();
            Rollout next = new RolloutRound(state, service, current.get().getPolicy(), slots, moves, ids, nowMillis)
                    .next(current.get(), tasks);
            if (!known.equals(Optional.of(next))) {
                // Store the rollout first, so that no slot is modified before it is recorded as started, even if the
                // plan is only partially applied.
                plan.put(next);
            }
            plan.add(tasks);
        } else if (known.isPresent()) {
            plan.removeRollout(service.getId());
        }
    }

    /**
     * Returns the rollout to the service's revision: the existing rollout, or a new one if slots need updating. Empty
     * if the existing rollout targets another revision and no slot needs updating, as when an update is reverted before
     * it started.
     */
    private static Optional<Rollout> current(ClusterState state, Service service, List<SlotTransition> moves,
            Optional<Rollout> known,
            long nowMillis) {
        return known.filter(rollout -> rollout.getToRevision() == service.getRevision())
                .filter(rollout -> RolloutStates.underWay(rollout) || RolloutStates.paused(rollout)
                        || moves.stream().noneMatch(SlotTransition::dirty))
                .or(() -> RolloutStart.begun(state, service, moves, known, nowMillis));
    }
}
