package dev.mure.manager.api.forwarding;

import dev.mure.manager.state.history.ManagerHistories;
import java.time.Instant;
import java.util.Optional;

/**
 * Reports whether enough managers are reachable to elect a leader. Thread-safe; never blocks.
 */
public interface Quorum {

    /**
     * Returns a one-line message that names the unreachable managers; empty while a leader is known or enough managers
     * are reachable to elect one.
     */
    Optional<String> lossReason();

    /** Returns the wall-clock time since which this manager has known no leader; empty while it knows one. */
    Optional<Instant> leaderlessSince();

    /**
     * Returns the wall-clock time since which the given manager has been unreachable or stalled; empty if it is
     * healthy. This manager itself is never unreachable.
     */
    Optional<Instant> unreachableSince(String nodeId);

    /** True if the given manager responds, but its log stays behind the leader's without advancing. */
    boolean isStalled(String nodeId);

    /** Returns the histories of the managers, which show those that are diverged. */
    default ManagerHistories histories() {
        return ManagerHistories.NONE;
    }

    /** True if enough managers respond to elect a leader, once the diverged ones have replaced their state. */
    default boolean isPossibleWithDiverged() {
        return lossReason().isEmpty();
    }
}
