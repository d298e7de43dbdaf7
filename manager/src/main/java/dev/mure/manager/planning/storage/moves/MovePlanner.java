package dev.mure.manager.planning.storage.moves;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Advances the moves and restores of volumes, and prunes the ones that have ended. It ignores which objects have
 * changed: moves are few, and the cleanup after a cancellation must precede every start of a task.
 */
public final class MovePlanner implements Planner {

    /** Long enough for commands that follow a move, for rollouts that it delayed, and for explaining a cancellation. */
    static final long RETENTION_MILLIS = 60 * 60_000;
    static final int MAX_RETAINED = 100;

    /** Consults the scheduler, which depends on this package. */
    @FunctionalInterface
    public interface PlacementCheck {
        /** Returns why no node accepts a pending task; empty if one does. */
        Optional<String> findRejection(ClusterState state, Task task, long nowMillis);
    }

    private final IdSource ids;
    private final PlacementCheck placement;

    public MovePlanner(IdSource ids, PlacementCheck placement) {
        this.ids = ids;
        this.placement = placement;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        int retained = 0;
        // Moves share the budgets of their services.
        Map<String, StopGate> gates = new HashMap<>();
        Function<String, StopGate> gateOf = serviceId -> gates.computeIfAbsent(serviceId,
                _ -> new StopGate(state, state.service(serviceId).orElseThrow(), nowMillis));
        for (NamedObject object : VolumeMoves.all(state).reversed()) {
            long expiry = object.getVolumeMove().getEndedClockMillis() + RETENTION_MILLIS;
            if (VolumeMoves.isActive(object.getVolumeMove())) {
                new MoveRound(state, object, new MoveTasks(state, object.getVolumeMove(), ids, gateOf, plan), placement,
                        nowMillis, plan).run();
            } else if (nowMillis >= expiry || retained == MAX_RETAINED) {
                plan.removeObject(object.getId());
            } else {
                retained++;
                plan.wakeAt(TimerKey.object(object.getId()), expiry);
            }
        }
        return plan.build();
    }
}
