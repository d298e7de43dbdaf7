package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Route;
import dev.mure.v1.Routes;
import java.util.List;

/** What an agent is told of published ports: an older one would take those that it does not know for others. */
public final class CompatiblePorts {

    private CompatiblePorts() {}

    public static List<IngressPort> of(NodeDescription agent, List<IngressPort> ports) {
        return knowsAll(agent, ports) ? ports : ports.stream().filter(port -> AgentCompatibility.knows(agent, port)).toList();
    }

    /** The same in all routes. */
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
