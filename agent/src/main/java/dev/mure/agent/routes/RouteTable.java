package dev.mure.agent.routes;

import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import java.util.Map;
import java.util.Set;

/**
 * An immutable snapshot of the routes to tasks.
 *
 * @param services routes by service id
 * @param removedNodes ids of the nodes whose agents are not admitted
 * @param mesh the overlay networks and their nodes
 */
public record RouteTable(Map<String, Route> services, Set<String> removedNodes, Mesh mesh) {

    public static final RouteTable EMPTY = new RouteTable(Map.of(), Set.of(), Mesh.getDefaultInstance());

    public RouteTable {
        services = Map.copyOf(services);
        removedNodes = Set.copyOf(removedNodes);
    }
}
