package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.Limits;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/** How many connections each peer has, so that one of them does not take them all. Thread-safe. */
public final class ConnectionCounts {

    private final ConcurrentMap<String, Integer> open = new ConcurrentHashMap<>();

    /**
     * A connection was made.
     *
     * @return whether the peer may have that many
     */
    boolean opened(String peer) {
        return open.merge(peer, 1, Integer::sum) <= Limits.CONNECTIONS_OF_ONE;
    }

    /** A connection has ended, wanted or not. */
    void closed(String peer) {
        open.computeIfPresent(peer, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Peers that have any. */
    int peers() {
        return open.size();
    }
}
