package dev.mure.agent.traffic.tunnel;

import dev.mure.node.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Where an agent takes connections from others, and what they are told.
 *
 * @param host
 *            to listen on
 * @param port
 *            to listen on
 * @param movable
 *            another port will do if that one is taken
 * @param advertisedHost
 *            at which others find it
 * @param advertisedPort
 *            the same; empty: that on which it listens
 */
record TunnelAddress(String host, int port, boolean movable, String advertisedHost, Optional<Integer> advertisedPort) {

    /** Where agents listen that were told nothing else. */
    static final int USUAL_PORT = 7373;
    private static final String EVERYWHERE = "0.0.0.0";

    /**
     * Follows from what a user said.
     *
     * @param own
     *            the address from which this machine reaches its managers
     * @param loopback
     *            whether only this machine reaches a host
     */
    static TunnelAddress of(TunnelOptions said, String own, Predicate<String> loopback) {
        String advertised = said.advertisedHost().orElse(own);
        Optional<Integer> port = said.listen().map(NodeAddress::port).or(said::advertisedPort);
        return new TunnelAddress(
                said.listen().map(NodeAddress::host)
                        .orElseGet(() -> loopback.test(advertised) ? advertised : EVERYWHERE),
                port.orElse(USUAL_PORT), port.isEmpty(), advertised, said.advertisedPort());
    }

    /**
     * One of the addresses from which this machine reaches its managers: one that others reach too if there is any, and no other one than before
     * without need.
     */
    static Optional<String> choose(List<String> own, Optional<String> before, Predicate<String> loopback) {
        List<String> outside = own.stream().filter(address -> !loopback.test(address)).toList();
        List<String> possible = outside.isEmpty() ? own : outside;
        return before.filter(possible::contains).or(() -> possible.stream().findFirst());
    }

    /** What others are told. */
    String address(int listeningPort) {
        return new NodeAddress(advertisedHost, advertisedPort.orElse(listeningPort)).toString();
    }
}
