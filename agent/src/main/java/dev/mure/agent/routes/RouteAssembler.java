package dev.mure.agent.routes;

import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.TargetChanges;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Assembles the route table from the managers' updates, which may span several messages, and passes it to the
 * listeners. Not thread-safe.
 */
public final class RouteAssembler {

    private final List<RouteListener> listeners;
    private final Map<String, Route> services = new HashMap<>();
    private final Set<String> removedNodes = new HashSet<>();
    private Mesh mesh = Mesh.getDefaultInstance();

    public RouteAssembler(RouteListener... listeners) {
        this.listeners = List.of(listeners);
    }

    /**
     * Applies the next message. Does not block.
     *
     * @return a future that completes when no listener uses older routes any more; empty if the update continues in
     *     further messages
     */
    public Optional<CompletableFuture<Void>> accept(Routes routes) {
        if (routes.getComplete()) {
            services.clear();
            removedNodes.clear();
        }
        routes.getChangedList().forEach(route -> services.put(route.getServiceId(), expand(route)));
        routes.getRemovedServiceIdsList().forEach(services::remove);
        removedNodes.addAll(routes.getRemovedNodeIdsList());
        if (routes.hasMesh()) {
            mesh = routes.getMesh();
        }
        return routes.getMore()
                ? Optional.empty()
                : Optional.of(notifyListeners(new RouteTable(services, removedNodes, mesh)));
    }

    private Route expand(Route route) {
        if (!route.hasTargetChanges()) {
            return route;
        }
        Route previous = services.getOrDefault(route.getServiceId(), Route.getDefaultInstance());
        return route.toBuilder().clearTargetChanges().clearStartingChanges().clearWithdrawnChanges()
                .addAllTargets(applyChanges(previous.getTargetsList(), route.getTargetChanges()))
                .addAllStarting(applyChanges(previous.getStartingList(), route.getStartingChanges()))
                .addAllWithdrawn(applyChanges(previous.getWithdrawnList(), route.getWithdrawnChanges()))
                .build();
    }

    private static List<RouteTarget> applyChanges(List<RouteTarget> previous, TargetChanges changes) {
        Set<String> removed = Set.copyOf(changes.getRemovedTaskIdsList());
        Stream<RouteTarget> retained = previous.stream().filter(target -> !removed.contains(target.getTaskId()));
        return Stream.concat(retained, changes.getAddedList().stream())
                .sorted(Comparator.comparingInt(RouteTarget::getSlot)).toList();
    }

    private CompletableFuture<Void> notifyListeners(RouteTable table) {
        return CompletableFuture.allOf(
                listeners.stream().map(listener -> listener.applyRoutes(table)).toArray(CompletableFuture[]::new));
    }
}
