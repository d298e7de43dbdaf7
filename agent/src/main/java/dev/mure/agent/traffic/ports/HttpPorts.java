package dev.mure.agent.traffic.ports;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.PortConfig;
import java.util.List;

/**
 * The ports on which this node serves domains.
 *
 * @param bindAddress an IP address or an interface name; empty for all addresses
 */
public record HttpPorts(String bindAddress, int http, int https) {
    public static final HttpPorts STANDARD = new HttpPorts("", 80, 443);

    /** Returns the ports to open for these routes: none without a domain. */
    public List<PublishedPort> neededBy(RouteTable routes) {
        return routes.services().values().stream().anyMatch(route -> route.getDomainsCount() > 0)
                ? List.of(port(http), port(https))
                : List.of();
    }

    private PublishedPort port(int number) {
        return new PublishedPort(PortConfig.Protocol.TCP, bindAddress, number, false, true);
    }
}
