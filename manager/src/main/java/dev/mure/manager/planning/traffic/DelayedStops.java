package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.DelayedService;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Decides which deferred stops also wait for their service's shutdown delay. The delay counts in state time from the moment
 * the task left the routes, so a new leader continues it. It ends early when no other task of the service is ready:
 * proxies then have no other target, and waiting would only prolong the outage.
 */
public final class DelayedStops {

    private final ClusterState state;
    private final Map<String, Long> delayByService = new HashMap<>();

    /** Creates an instance for one state. Not thread-safe. */
    public DelayedStops(ClusterState state) {
        this.state = state;
    }

    /**
     * Returns the state time at which the task's shutdown delay ends; empty if the task has no delay, or its stop was
     * released.
     */
    public OptionalLong endMillis(Task task) {
        if (!DeferredStops.isDeferred(state, task) || EffectiveTaskState.isLost(state, task)
                || EffectiveTaskState.isOnLeavingNode(state, task)) {
            return OptionalLong.empty();
        }
        long delay = delayByService.computeIfAbsent(task.getServiceId(),
                id -> state.service(id).map(this::delayMillis).orElse(0L));
        return delay == 0 ? OptionalLong.empty() : OptionalLong.of(task.getLeaving().getClockMillis() + delay);
    }

    private long delayMillis(Service service) {
        long delay = service.getRemoved() ? 0 : ShutdownDelay.millis(service);
        return delay > 0 && state.tasksOfService(service.getId()).stream()
                .anyMatch(task -> EffectiveTaskState.mayBeRunning(state, task) && TaskStates.isAvailable(task))
                        ? delay
                        : 0;
    }

    /**
     * Returns the settled routes with the delays that are still running. Only tasks that are deferred now can stay deferred, so
     * a release is never revoked.
     */
    public SettledRoutes applyTo(SettledRoutes settled, long nowMillis) {
        Map<String, Long> released = new TreeMap<>();
        for (Task task : state.leavingTasks()) {
            long version = task.getLeaving().getVersion();
            if (version <= settled.getIndex() && endMillis(task).orElse(0) > nowMillis) {
                released.merge(task.getServiceId(), version - 1, Math::min);
            }
        }
        SettledRoutes.Builder next = settled.toBuilder().clearDelayed();
        released.forEach((service, index) -> next
                .addDelayed(DelayedService.newBuilder().setServiceId(service).setReleasedIndex(index)));
        return next.build();
    }
}
