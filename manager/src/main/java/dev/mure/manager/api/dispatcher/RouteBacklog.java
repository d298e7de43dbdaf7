package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.AppliedState.Change;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.planning.traffic.RouteUrgency;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.Route;
import java.time.Duration;
import java.util.Optional;

/**
 * The state changes since the routes were last derived, and the time at which they are due. They are always applied
 * together, so agents only ever get the routes of a committed state: a task's removal never overtakes its replacement,
 * and an acknowledged index covers all earlier stops. Not thread-safe.
 */
final class RouteBacklog {

    private final ClusterState sent;
    private final RouteSnapshot routes;
    private Change change;
    private RouteUrgency urgency = RouteUrgency.NONE;
    private long dueNanos;

    /** @param routes the routes of the state {@code sent} */
    RouteBacklog(ClusterState sent, RouteSnapshot routes) {
        this.sent = sent;
        this.routes = routes;
        change = new Change(sent, StateDelta.NONE);
    }

    void add(Change next, long nowNanos) {
        boolean isFirst = change.delta().isEmpty();
        change = new Change(next.state(), change.delta().merge(next.delta()));
        RouteUrgency current = judge(next.delta());
        // The first changed target restarts the wait, or it would be sent without those that follow it.
        if (isFirst || current.compareTo(urgency) > 0) {
            long delayMillis = current == RouteUrgency.IMMEDIATE ? 0 : RouteUrgency.maxDelayMillis(next.state());
            dueNanos = nowNanos + Duration.ofMillis(delayMillis).toNanos();
        }
        urgency = max(urgency, current);
    }

    /** Returns the time until the changes are due; not positive if they are. */
    Duration timeUntilDue(long nowNanos) {
        return Duration.ofNanos(dueNanos - nowNanos);
    }

    /** Returns all changes as one. */
    Change change() {
        return change;
    }

    private RouteUrgency judge(StateDelta latest) {
        StateDelta delta = change.delta();
        if (delta.restored() || delta.cluster() || !delta.nodes().isEmpty() || !delta.objects().isEmpty()
                || delta.services().stream().noneMatch(id -> largeRoute(id).isPresent())) {
            return RouteUrgency.IMMEDIATE;
        }
        RouteUrgency highest = RouteUrgency.NONE;
        for (String serviceId : latest.services()) {
            Optional<Route> route = largeRoute(serviceId);
            if (route.isPresent()) {
                highest = max(highest, RouteUrgency.of(route.get(), sent, change.state(), delta));
            } else if (hasNews(serviceId)) {
                return RouteUrgency.IMMEDIATE;
            }
        }
        return highest;
    }

    private Optional<Route> largeRoute(String serviceId) {
        return Optional.ofNullable(routes.services().get(serviceId)).filter(RouteUrgency::hasManyTargets);
    }

    /** True if the service's route has changed, or one of its stops has begun to wait for acknowledgements. */
    private boolean hasNews(String serviceId) {
        ClusterState state = change.state();
        return !ServiceRoutes.of(state, serviceId).equals(Optional.ofNullable(routes.services().get(serviceId)))
                || DeferredStops.awaitingRoutes(state).stream().anyMatch(
                        task -> task.getServiceId().equals(serviceId) && task.getLeaving().getVersion() > sent.index());
    }

    private static RouteUrgency max(RouteUrgency a, RouteUrgency b) {
        return a.compareTo(b) < 0 ? b : a;
    }
}
