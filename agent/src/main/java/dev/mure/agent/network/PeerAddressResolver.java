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

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);

    private record CacheEntry(Optional<NodeAddress> address, long refreshedNanos) {}

    private final Map<String, CacheEntry> cache = new ConcurrentHashMap<>();

    /** Returns the endpoint with an IP address as its host; empty if the name has not been resolved yet. */
    Optional<NodeAddress> resolve(String endpoint) {
        Optional<NodeAddress> parsed = NodeAddress.parse(endpoint);
        return parsed.filter(address -> isLiteral(address.host())).or(() -> parsed.flatMap(this::cachedAddress));
    }

    private static boolean isLiteral(String host) {
        try {
            return !InetAddress.ofLiteral(host).isAnyLocalAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private Optional<NodeAddress> cachedAddress(NodeAddress peer) {
        long now = System.nanoTime();
        CacheEntry entry = cache.getOrDefault(peer.host(), new CacheEntry(Optional.empty(), now - REFRESH_INTERVAL.toNanos()));
        if (now - entry.refreshedNanos >= REFRESH_INTERVAL.toNanos()) {
            cache.put(peer.host(), new CacheEntry(entry.address, now));
            Thread.ofVirtual().name("look-up-" + peer.host()).start(() -> lookUp(peer));
        }
        return entry.address.map(address -> new NodeAddress(address.host(), peer.port()));
    }

    private void lookUp(NodeAddress peer) {
        try {
            InetSocketAddress first = peer.resolve().getFirst();
            cache.put(peer.host(),
                    new CacheEntry(Optional.of(new NodeAddress(first.getAddress().getHostAddress(), peer.port())),
                            System.nanoTime()));
        } catch (UnknownHostException e) {
            return; // Keep the cached address.
        }
    }
}
