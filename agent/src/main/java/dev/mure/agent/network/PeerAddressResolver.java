package dev.mure.agent.network;

import dev.mure.node.NodeAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves the host names of peers. Caches the results and refreshes them in the background, so callers never block.
 */
final class PeerAddressResolver {

    private static final Duration AGE = Duration.ofSeconds(30);

    private record Found(Optional<NodeAddress> address, long since) {}

    private final Map<String, Found> names = new ConcurrentHashMap<>();

    /** Returns the endpoint with an IP address as its host; empty if the name has not been resolved yet. */
    Optional<NodeAddress> of(String place) {
        Optional<NodeAddress> parsed = NodeAddress.parse(place);
        return parsed.filter(address -> isLiteral(address.host())).or(() -> parsed.flatMap(this::known));
    }

    private static boolean isLiteral(String host) {
        try {
            return !InetAddress.ofLiteral(host).isAnyLocalAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private Optional<NodeAddress> known(NodeAddress named) {
        long now = System.nanoTime();
        Found found = names.getOrDefault(named.host(), new Found(Optional.empty(), now - AGE.toNanos()));
        if (now - found.since >= AGE.toNanos()) {
            names.put(named.host(), new Found(found.address, now));
            Thread.ofVirtual().name("look-up-" + named.host()).start(() -> lookUp(named));
        }
        return found.address.map(address -> new NodeAddress(address.host(), named.port()));
    }

    private void lookUp(NodeAddress named) {
        try {
            InetSocketAddress first = named.lookUp().getFirst();
            names.put(named.host(),
                    new Found(Optional.of(new NodeAddress(first.getAddress().getHostAddress(), named.port())),
                            System.nanoTime()));
        } catch (UnknownHostException e) {
            return; // Keep the cached address.
        }
    }
}
