package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.Limits;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/** Counts the connections of each peer, so that a single peer cannot use them all. Thread-safe. */
public final class ConnectionCounts {

    private final ConcurrentMap<String, Integer> open = new ConcurrentHashMap<>();

    /**
     * Counts a new connection.
     *
     * @return true if the peer is still within its limit
     */
    boolean onOpened(String peer) {
        return open.merge(peer, 1, Integer::sum) <= Limits.CONNECTIONS_PER_PEER;
    }

    /** Counts a closed connection, whether or not it was within the limit. */
    void onClosed(String peer) {
        open.computeIfPresent(peer, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the number of peers with an open connection. */
    int peerCount() {
        return open.size();
    }
}
