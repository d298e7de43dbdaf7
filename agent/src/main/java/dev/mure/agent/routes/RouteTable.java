package dev.mure.agent.routes;

import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.ArrayList;
import java.util.List;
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

    /** Returns the tasks that are not replaced: those that serve, and those that wait for their node to return. */
    public List<RouteTarget> currentTasks() {
        List<RouteTarget> tasks = new ArrayList<>();
        for (Route route : services.values()) {
            tasks.addAll(route.getTargetsList());
            tasks.addAll(route.getDisconnectedList());
        }
        return tasks;
    }

    /** Returns HOST:PORT of the tunnel server of a task's node; empty if it is unknown. */
    public String trafficAddressOf(RouteTarget task) {
        if (!task.getTrafficAddress().isEmpty()) {
            return task.getTrafficAddress();
        }
        // The mesh uses the same port number.
        return mesh.getNodesList().stream().filter(node -> node.getNodeId().equals(task.getNodeId()))
                .map(MeshNode::getAddress).findFirst().orElse("");
    }
}
