package dev.mure.agent.traffic.ports;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Route;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** An immutable snapshot of the destinations of all published ports. */
public record PortTable(RouteTable routes, Map<PublishedPort, Destination> ports) {

    static final PortTable EMPTY = of(RouteTable.EMPTY);

    /** The tasks behind a published port. */
    record Destination(Route route, IngressPort port) {}

    public static PortTable of(RouteTable routes) {
        Map<PublishedPort, Destination> ports = new HashMap<>();
        for (Route route : routes.services().values()) {
            for (IngressPort port : route.getPortsList()) {
                ports.put(PublishedPort.of(port), new Destination(route, port));
            }
        }
        return new PortTable(routes, Map.copyOf(ports));
    }

    /** Returns true if new connections may be routed to the task. */
    boolean hasTarget(String serviceId, String taskId) {
        return Optional.ofNullable(routes.services().get(serviceId))
                .filter(route -> route.getTargetsList().stream()
                        .anyMatch(target -> target.getTaskId().equals(taskId)))
                .isPresent();
    }
}
