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

    private final List<RouteListener> followers;
    private final Map<String, Route> services = new HashMap<>();
    private final Set<String> removedNodes = new HashSet<>();
    private Mesh mesh = Mesh.getDefaultInstance();

    public RouteAssembler(RouteListener... followers) {
        this.followers = List.of(followers);
    }

    /**
     * Applies the next message. Does not block.
     *
     * @return a future that completes when no listener uses older routes any more; empty if the update continues in
     *     further messages
     */
    public Optional<CompletableFuture<Void>> take(Routes routes) {
        if (routes.getComplete()) {
            services.clear();
            removedNodes.clear();
        }
        routes.getChangedList().forEach(route -> services.put(route.getServiceId(), whole(route)));
        routes.getRemovedServiceIdsList().forEach(services::remove);
        removedNodes.addAll(routes.getRemovedNodeIdsList());
        if (routes.hasMesh()) {
            mesh = routes.getMesh();
        }
        return routes.getMore() ? Optional.empty() : Optional.of(tell(new RouteTable(services, removedNodes, mesh)));
    }

    private Route whole(Route route) {
        if (!route.hasTargetChanges()) {
            return route;
        }
        Route before = services.getOrDefault(route.getServiceId(), Route.getDefaultInstance());
        return route.toBuilder().clearTargetChanges().clearStartingChanges()
                .addAllTargets(changed(before.getTargetsList(), route.getTargetChanges()))
                .addAllStarting(changed(before.getStartingList(), route.getStartingChanges()))
                .build();
    }

    private static List<RouteTarget> changed(List<RouteTarget> before, TargetChanges changes) {
        Set<String> removed = Set.copyOf(changes.getRemovedTaskIdsList());
        Stream<RouteTarget> staying = before.stream().filter(target -> !removed.contains(target.getTaskId()));
        return Stream.concat(staying, changes.getAddedList().stream())
                .sorted(Comparator.comparingInt(RouteTarget::getSlot)).toList();
    }

    private CompletableFuture<Void> tell(RouteTable table) {
        return CompletableFuture.allOf(
                followers.stream().map(follower -> follower.follow(table)).toArray(CompletableFuture[]::new));
    }
}
