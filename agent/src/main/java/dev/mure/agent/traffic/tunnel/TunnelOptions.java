package dev.mure.agent.traffic.tunnel;

import dev.mure.node.NodeAddress;
import java.util.Optional;

/**
 * The user's options for the address of the tunnel server.
 *
 * @param advertisedHost empty for the address from which this host reaches its managers
 * @param advertisedPort empty for the listen port
 * @param listen empty for the default port, on loopback if the advertised host is a loopback address and otherwise on
 *     all addresses
 */
public record TunnelOptions(Optional<String> advertisedHost, Optional<Integer> advertisedPort,
        Optional<NodeAddress> listen) {

    public static final TunnelOptions NONE = new TunnelOptions(Optional.empty(), Optional.empty(), Optional.empty());
}
