package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.IngressPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Resolves the local addresses of published ports and of the tasks behind them. */
public interface PortLocator {

    /**
     * Returns the address at which this host reaches a task for a published port; empty if the task is not on this
     * node. May block.
     */
    Optional<InetSocketAddress> taskAddress(String taskId, IngressPort port) throws InterruptedException;

    /** Returns the ports on which this node serves the domains in the routes; none if there is no domain. */
    default List<IngressPort> domainPorts(RouteTable routes) {
        return List.of();
    }

    /** Returns the host's addresses that match an IP address or an interface name; an empty string matches all. */
    List<InetAddress> hostAddresses(String addressOrInterface);
}
