package dev.mure.manager.api.common;

import java.util.Optional;

/**
 * This manager's view of the leadership. A port, implemented on top of {@code raft}. Results may be stale by the time
 * they are returned.
 */
public interface KnownLeader {

    /** Returns the leader's node id; empty while no leader is known. */
    Optional<String> leaderId();

    long term();

    /**
     * True if this manager, as leader, is in contact with the given manager. Undefined while this manager is not the
     * leader.
     */
    boolean isInContactWith(String nodeId);
}
