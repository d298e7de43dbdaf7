package dev.mure.agent.traffic.ports;

import com.google.common.collect.Iterables;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.routes.TargetPortLookup;
import dev.mure.v1.Domain;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An immutable snapshot of the destinations of all published ports and domains.
 *
 * @param domains by name and path
 */
public record PortTable(RouteTable routes, Map<PublishedPort, Destination> ports, Map<String, Destination> domains) {

    static final PortTable EMPTY = of(RouteTable.EMPTY);

    /**
     * The tasks behind a published port or a domain.
     *
     * @param port the default instance for a domain
     */
    record Destination(Route route, IngressPort port, Optional<Domain> domain) {

        int targetPortOf(RouteTarget task) {
            return domain.isPresent() ? TargetPortLookup.of(task, domain.get()) : TargetPortLookup.of(task, port);
        }
    }

    public static PortTable of(RouteTable routes) {
        Map<PublishedPort, Destination> ports = new HashMap<>();
        Map<String, Destination> domains = new HashMap<>();
        for (Route route : routes.services().values()) {
            for (IngressPort port : route.getPortsList()) {
                ports.put(PublishedPort.of(port), new Destination(route, port, Optional.empty()));
            }
            for (Domain domain : route.getDomainsList()) {
                domains.put(address(domain),
                        new Destination(route, IngressPort.getDefaultInstance(), Optional.of(domain)));
            }
        }
        return new PortTable(routes, Map.copyOf(ports), Map.copyOf(domains));
    }

    /**
     * Returns the current destination of a request, whose domain may have another target or service by now. Empty if
     * the domain is gone, or has settings for which the request was not prepared.
     */
    Optional<Destination> destinationOf(Domain routed) {
        return Optional.ofNullable(domains.get(address(routed)))
                .filter(destination -> destination.domain().filter(current -> current.getRedirect().isEmpty()
                        && current.getProtocol() == routed.getProtocol()
                        && current.getStripPath() == routed.getStripPath()
                        && current.getAllowList().equals(routed.getAllowList())
                        && current.getBasicAuth().equals(routed.getBasicAuth())).isPresent());
    }

    private static String address(Domain domain) {
        return domain.getPath().isEmpty() ? domain.getName() : domain.getName() + domain.getPath();
    }

    /** Returns the protocols and target ports of a node's targets, by task id. */
    public Map<String, List<IngressPort>> targetPortsOn(String nodeId) {
        Map<String, List<IngressPort>> byTask = new HashMap<>();
        for (Destination destination : Iterables.concat(ports.values(), domains.values())) {
            for (RouteTarget task : destination.route.getTargetsList()) {
                if (task.getNodeId().equals(nodeId)) {
                    byTask.computeIfAbsent(task.getTaskId(), _ -> new ArrayList<>())
                            .add(destination.port.toBuilder().setTargetPort(destination.targetPortOf(task)).build());
                }
            }
        }
        return byTask;
    }

    /** Returns true if new connections may be routed to the task. */
    boolean hasTarget(String serviceId, String taskId) {
        return Optional.ofNullable(routes.services().get(serviceId))
                .filter(route -> route.getTargetsList().stream()
                        .anyMatch(target -> target.getTaskId().equals(taskId)))
                .isPresent();
    }
}
