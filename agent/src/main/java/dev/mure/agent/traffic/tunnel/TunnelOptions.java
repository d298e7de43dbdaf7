package dev.mure.agent.traffic.tunnel;

import dev.mure.node.NodeAddress;
import java.util.Optional;

/**
 * What a user says of the place at which other agents find this one.
 *
 * @param advertisedHost
 *            empty: the address from which it reaches its managers
 * @param advertisedPort
 *            empty: that on which it listens
 * @param listen
 *            empty: the usual port, on all addresses or on loopback, as others are to reach it
 */
public record TunnelOptions(Optional<String> advertisedHost, Optional<Integer> advertisedPort,
        Optional<NodeAddress> listen) {

    public static final TunnelOptions NONE = new TunnelOptions(Optional.empty(), Optional.empty(), Optional.empty());
}
