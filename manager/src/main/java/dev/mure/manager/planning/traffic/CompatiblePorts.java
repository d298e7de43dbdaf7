package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Route;
import dev.mure.v1.Routes;
import java.util.List;

/**
 * Filters the published ports that are sent to an agent, because an older agent would misinterpret ports that use newer
 * features.
 */
public final class CompatiblePorts {

    private CompatiblePorts() {}

    public static List<IngressPort> of(NodeDescription agent, List<IngressPort> ports) {
        return knowsAll(agent, ports) ? ports : ports.stream().filter(port -> AgentCompatibility.knows(agent, port)).toList();
    }

    /** Filters the ports of all routes for the agent. */
    public static Routes in(Routes routes, NodeDescription agent) {
        if (routes.getChangedList().stream().allMatch(route -> knowsAll(agent, route.getPortsList()))) {
            return routes;
        }
        Routes.Builder known = routes.toBuilder();
        for (Route.Builder route : known.getChangedBuilderList()) {
            List<IngressPort> ports = of(agent, route.getPortsList());
            route.clearPorts().addAllPorts(ports);
        }
        return known.build();
    }

    private static boolean knowsAll(NodeDescription agent, List<IngressPort> ports) {
        return ports.stream().allMatch(port -> AgentCompatibility.knows(agent, port));
    }
}
