package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.network.MeshView;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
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
 * @param services the routes by service id, including those of {@link ContainerRoutes}
 * @param removedNodes the ids of removed nodes
 */
public record RouteSnapshot(Map<String, Route> services, List<String> removedNodes, Mesh mesh) {

    public static final RouteSnapshot NONE = new RouteSnapshot(Map.of(), List.of(), Mesh.getDefaultInstance());

    /** Returns the routes for an agent that does not support stored network layouts. */
    public RouteSnapshot withoutLayouts() {
        return new RouteSnapshot(services, removedNodes, NetworkLayouts.forOlderAgents(mesh));
    }

    /** Returns this snapshot updated for a state change. */
    public RouteSnapshot after(ClusterState state, StateDelta delta) {
        boolean cluster = delta.restored() || delta.cluster();
        return new RouteSnapshot(servicesAfter(state, delta),
                cluster ? removedNodes(state) : removedNodes,
                cluster || !delta.nodes().isEmpty() || !delta.objects().isEmpty() ? MeshView.of(state) : mesh);
    }

    private Map<String, Route> servicesAfter(ClusterState state, StateDelta delta) {
        Map<String, Optional<Route>> changed = new HashMap<>();
        for (String service : concerned(state, delta)) {
            Optional<Route> now = ContainerRoutes.nodeOf(service)
                    .map(node -> ContainerRoutes.of(state, node))
                    .orElseGet(() -> ServiceRoutes.of(state, service));
            if (!now.equals(Optional.ofNullable(services.get(service)))) {
                changed.put(service, now);
            }
        }
        if (changed.isEmpty()) {
            return services;
        }
        Map<String, Route> all = new HashMap<>(services);
        changed.forEach((service, route) -> all.compute(service, (_, _) -> route.orElse(null)));
        return Map.copyOf(all);
    }

    private Set<String> concerned(ClusterState state, StateDelta delta) {
        Set<String> concerned = new HashSet<>(delta.services());
        if (delta.restored()) {
            concerned.addAll(services.keySet());
            state.services().stream().map(Service::getId).forEach(concerned::add);
            state.nodes().forEach(node -> concerned.add(ContainerRoutes.id(node.getId())));
        }
        for (String node : delta.nodes()) {
            concerned.add(ContainerRoutes.id(node));
            state.tasksOnNode(node).stream().map(Task::getServiceId).forEach(concerned::add);
        }
        return concerned;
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
    public List<Routes> complete(long index) {
        return messages(index, Routes.newBuilder().setComplete(true).setMesh(mesh).addAllRemovedNodeIds(removedNodes),
                changedSince(NONE, UnaryOperator.identity()));
    }

    /**
     * Returns the incremental update for an agent that has an older snapshot; at least one message.
     *
     * @param supportsTargetChanges true if the agent supports {@link TargetChanges}
     */
    public List<Routes> since(RouteSnapshot told, long index, boolean byTargets) {
        Routes.Builder first = Routes.newBuilder();
        told.services.keySet().stream().filter(id -> !services.containsKey(id)).sorted()
                .forEach(first::addRemovedServiceIds);
        Set<String> known = Set.copyOf(told.removedNodes);
        removedNodes.stream().filter(id -> !known.contains(id)).forEach(first::addRemovedNodeIds);
        if (!mesh.equals(told.mesh)) {
            first.setMesh(mesh);
        }
        return messages(index, first, changedSince(told, route -> byTargets ? told.shortened(route) : route));
    }

    private List<Route> changedSince(RouteSnapshot told, UnaryOperator<Route> form) {
        return services.entrySet().stream()
                .filter(route -> !route.getValue().equals(told.services.get(route.getKey())))
                .sorted(Map.Entry.comparingByKey())
                .map(route -> form.apply(route.getValue()))
                .toList();
    }

    /** Returns a newer route with its targets encoded as changes relative to this snapshot. */
    private Route shortened(Route later) {
        Route before = services.get(later.getServiceId());
        if (before == null) {
            return later;
        }
        Route.Builder shortened = later.toBuilder().clearTargets().clearStarting()
                .setTargetChanges(changes(before.getTargetsList(), later.getTargetsList()));
        if (before.getStartingCount() > 0 || later.getStartingCount() > 0) {
            shortened.setStartingChanges(changes(before.getStartingList(), later.getStartingList()));
        }
        return shortened.build();
    }

    private static TargetChanges changes(List<RouteTarget> before, List<RouteTarget> later) {
        Map<String, RouteTarget> gone = new LinkedHashMap<>();
        before.forEach(target -> gone.put(target.getTaskId(), target));
        TargetChanges.Builder changes = TargetChanges.newBuilder();
        for (RouteTarget target : later) {
            if (!gone.remove(target.getTaskId(), target)) {
                changes.addAdded(target);
            }
        }
        return changes.addAllRemovedTaskIds(gone.keySet()).build();
    }

    private static List<Routes> messages(long index, Routes.Builder first, List<Route> changed) {
        List<Routes> messages = new ArrayList<>();
        List<List<Route>> parts = MessageChunks.of(changed, Integer.MAX_VALUE);
        for (List<Route> part : parts) {
            Routes.Builder message = messages.isEmpty() ? first : Routes.newBuilder();
            messages.add(
                    message.setIndex(index).addAllChanged(part).setMore(messages.size() < parts.size() - 1).build());
        }
        return messages;
    }
}
