package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.network.MeshView;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.spec.TaskHostnames;
import dev.mure.v1.Mesh;
import dev.mure.v1.RemovedNode;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.Service;
import dev.mure.v1.TargetChanges;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * All routing data that agents receive; also builds the messages that take an agent from one snapshot to another.
 *
 * @param services the routes by service id, including those of {@link NodeRoutes} and {@link HostRoutes}
 * @param removedNodes the ids of removed nodes
 * @param nodeNames the names that the routes withhold as host names of tasks; empty without networks, and not sent
 */
public record RouteSnapshot(Map<String, Route> services, List<String> removedNodes, Mesh mesh, Set<String> nodeNames) {

    public static final RouteSnapshot NONE =
            new RouteSnapshot(Map.of(), List.of(), Mesh.getDefaultInstance(), Set.of());

    /** True if the nodes have to answer a probe or an ACME challenge. */
    public boolean hasChallenges() {
        return services.values().stream().anyMatch(route -> route.getHost().getChallengesCount() > 0);
    }

    /** Returns this snapshot updated for a state change. */
    public RouteSnapshot after(ClusterState state, StateDelta delta) {
        boolean cluster = delta.restored() || delta.cluster();
        Mesh newMesh = mesh;
        Set<String> newNames = nodeNames;
        if (cluster || !delta.nodes().isEmpty() || !delta.objects().isEmpty()) {
            newMesh = MeshView.of(state);
            newNames = newMesh.getNetworksCount() == 0 ? Set.of() : TaskHostnames.of(state.nodes()).nodeNames();
        }
        Set<String> affected = affectedRouteIds(state, delta);
        if (!newNames.equals(nodeNames)) {
            state.services().stream().filter(service -> ServiceRoutes.hasHostnames(state, service))
                    .forEach(service -> affected.add(service.getId()));
        }
        return new RouteSnapshot(servicesAfter(state, delta, affected), cluster ? removedNodes(state) : removedNodes,
                newMesh, newNames);
    }

    private Map<String, Route> servicesAfter(ClusterState state, StateDelta delta, Set<String> affected) {
        Map<String, Optional<Route>> changed = new HashMap<>();
        for (String routeId : affected) {
            addIfChanged(state, routeId, changed);
        }
        if (changesDomains(changed)) {
            // A domain that one service has lost passes to another that was taking it over.
            state.services().stream().filter(service -> service.getPendingDomainsCount() > 0)
                    .forEach(service -> addIfChanged(state, service.getId(), changed));
        }
        if (delta.restored() || delta.cluster() || !delta.objects().isEmpty() || changesDomains(changed)) {
            addChangedHosts(state, changed);
        }
        if (changed.isEmpty()) {
            return services;
        }
        Map<String, Route> all = new HashMap<>(services);
        changed.forEach((routeId, route) -> all.compute(routeId, (_, _) -> route.orElse(null)));
        return Map.copyOf(all);
    }

    private void addIfChanged(ClusterState state, String routeId, Map<String, Optional<Route>> changed) {
        Optional<Route> current = NodeRoutes.nodeOf(routeId)
                .map(node -> NodeRoutes.of(state, node))
                .orElseGet(() -> ServiceRoutes.of(state, routeId));
        if (!current.equals(Optional.ofNullable(services.get(routeId)))) {
            changed.put(routeId, current);
        }
    }

    private boolean changesDomains(Map<String, Optional<Route>> changed) {
        Route none = Route.getDefaultInstance();
        return changed.entrySet().stream().anyMatch(route -> !route.getValue().orElse(none).getDomainsList()
                .equals(services.getOrDefault(route.getKey(), none).getDomainsList()));
    }

    private void addChangedHosts(ClusterState state, Map<String, Optional<Route>> changed) {
        Map<String, Route> hosts = HostRoutes.of(state);
        services.forEach((routeId, route) -> {
            if (route.hasHost() && !hosts.containsKey(routeId)) {
                changed.put(routeId, Optional.empty());
            }
        });
        hosts.forEach((routeId, route) -> {
            if (!route.equals(services.get(routeId))) {
                changed.put(routeId, Optional.of(route));
            }
        });
    }

    private Set<String> affectedRouteIds(ClusterState state, StateDelta delta) {
        Set<String> affected = new HashSet<>(delta.services());
        if (delta.restored()) {
            services.values().stream().filter(route -> !route.hasHost()).map(Route::getServiceId)
                    .forEach(affected::add);
            state.services().stream().map(Service::getId).forEach(affected::add);
            state.nodes().forEach(node -> affected.add(NodeRoutes.id(node.getId())));
        }
        for (String node : delta.nodes()) {
            affected.add(NodeRoutes.id(node));
            state.tasksOnNode(node).stream().map(Task::getServiceId).forEach(affected::add);
        }
        return affected;
    }

    private static List<String> removedNodes(ClusterState state) {
        return state.cluster().stream().flatMap(cluster -> cluster.getRemovedNodesList().stream())
                .map(RemovedNode::getId).toList();
    }

    /**
     * Returns the messages of a full sync, for an agent that has received no routes yet.
     *
     * @param index the index of a state that has these routes
     */
    public List<Routes> fullSync(long index) {
        return toMessages(index, Routes.newBuilder().setComplete(true).setMesh(mesh).addAllRemovedNodeIds(removedNodes),
                changedSince(NONE, UnaryOperator.identity()));
    }

    /** Returns the incremental update for an agent that has an older snapshot; at least one message. */
    public List<Routes> diffFrom(RouteSnapshot previous, long index) {
        Routes.Builder first = Routes.newBuilder();
        previous.services.keySet().stream().filter(id -> !services.containsKey(id)).sorted()
                .forEach(first::addRemovedServiceIds);
        Set<String> previouslyRemoved = Set.copyOf(previous.removedNodes);
        removedNodes.stream().filter(id -> !previouslyRemoved.contains(id)).forEach(first::addRemovedNodeIds);
        if (!mesh.equals(previous.mesh)) {
            first.setMesh(mesh);
        }
        return toMessages(index, first, changedSince(previous, previous::deltaEncode));
    }

    private List<Route> changedSince(RouteSnapshot previous, UnaryOperator<Route> encoder) {
        return services.entrySet().stream()
                .filter(route -> !route.getValue().equals(previous.services.get(route.getKey())))
                .sorted(Map.Entry.comparingByKey())
                .map(route -> encoder.apply(route.getValue()))
                .toList();
    }

    /** Returns a newer route with its targets encoded as changes relative to this snapshot. */
    private Route deltaEncode(Route updated) {
        Route before = services.get(updated.getServiceId());
        if (before == null) {
            return updated;
        }
        Route.Builder encoded = updated.toBuilder().clearTargets().clearStarting().clearWithdrawn()
                .setTargetChanges(diffTargets(before.getTargetsList(), updated.getTargetsList()));
        if (before.getStartingCount() > 0 || updated.getStartingCount() > 0) {
            encoded.setStartingChanges(diffTargets(before.getStartingList(), updated.getStartingList()));
        }
        if (before.getWithdrawnCount() > 0 || updated.getWithdrawnCount() > 0) {
            encoded.setWithdrawnChanges(diffTargets(before.getWithdrawnList(), updated.getWithdrawnList()));
        }
        return encoded.build();
    }

    private static TargetChanges diffTargets(List<RouteTarget> before, List<RouteTarget> updated) {
        Map<String, RouteTarget> removed = new LinkedHashMap<>();
        before.forEach(target -> removed.put(target.getTaskId(), target));
        TargetChanges.Builder changes = TargetChanges.newBuilder();
        for (RouteTarget target : updated) {
            if (!removed.remove(target.getTaskId(), target)) {
                changes.addAdded(target);
            }
        }
        return changes.addAllRemovedTaskIds(removed.keySet()).build();
    }

    /** Omits the content of the routes, which has private keys. */
    @Override
    public String toString() {
        return "RouteSnapshot" + services.keySet();
    }

    private static List<Routes> toMessages(long index, Routes.Builder first, List<Route> changed) {
        List<Routes> messages = new ArrayList<>();
        List<List<Route>> chunks = MessageChunks.of(changed, Integer.MAX_VALUE);
        for (List<Route> chunk : chunks) {
            Routes.Builder message = messages.isEmpty() ? first : Routes.newBuilder();
            messages.add(
                    message.setIndex(index).addAllChanged(chunk).setMore(messages.size() < chunks.size() - 1).build());
        }
        return messages;
    }
}
