package dev.mure.agent.traffic.tunnel;

import dev.mure.node.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The listen address and the advertised address of an agent's tunnel server.
 *
 * @param host the host to listen on
 * @param port the port to listen on
 * @param allowsOtherPort true if another port may be used when this one is in use
 * @param advertisedHost the host that other agents connect to
 * @param advertisedPort the port that other agents connect to; empty for the listen port
 */
record TunnelAddress(String host, int port, boolean movable, String advertisedHost, Optional<Integer> advertisedPort) {

    static final int USUAL_PORT = 7373;
    private static final String EVERYWHERE = "0.0.0.0";

    /**
     * Derives the address from the user's options.
     *
     * @param local the address from which this host reaches its managers
     * @param isLoopback tests whether an address is reachable only from this host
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
     * Chooses one of the addresses from which this host reaches its managers. Prefers non-loopback addresses, and keeps
     * the previous choice if possible.
     */
    static Optional<String> choose(List<String> own, Optional<String> before, Predicate<String> loopback) {
        List<String> outside = own.stream().filter(address -> !loopback.test(address)).toList();
        List<String> possible = outside.isEmpty() ? own : outside;
        return before.filter(possible::contains).or(() -> possible.stream().findFirst());
    }

    /** Returns the advertised HOST:PORT. */
    String address(int listeningPort) {
        return new NodeAddress(advertisedHost, advertisedPort.orElse(listeningPort)).toString();
    }
}
