package dev.mure.manager;

import java.time.Instant;
import java.util.Optional;

/**
 * The inputs that determine whether a manager is ready to serve.
 *
 * @param stopping true if the manager was asked to stop
 * @param voter true if the manager is a voting member of its cluster
 * @param quorumLost the message, if too few managers respond
 * @param leaderlessSince the wall-clock time since which no leader is known
 * @param applyLag the number of committed log entries that are not applied yet
 * @param stalled true if the leader reports that this manager does not advance
 */
record Readiness(boolean stopping, boolean voter, Optional<String> quorumLost, Optional<Instant> leaderlessSince,
        long applyLag, boolean stalled) {

    /** This many entries are applied almost instantly. A manager with a larger lag has just joined or returned. */
    static final long MAX_APPLY_LAG = 1_000;

    /**
     * Returns a one-line reason why the manager cannot serve; empty if it can. The problem to fix first takes
     * precedence.
     */
    Optional<String> notReadyReason() {
        if (stopping) {
            return Optional.of("this manager is stopping");
        }
        if (quorumLost.isPresent()) {
            return quorumLost;
        }
        if (!voter) {
            return Optional.of("this manager is waiting to be admitted by the leader");
        }
        if (leaderlessSince.isPresent()) {
            return Optional.of("no leader has been known since " + leaderlessSince.get()
                    + ", though enough managers respond; can they reach each other's Raft ports?");
        }
        if (stalled) {
            return Optional.of("this manager does not advance: its log stays behind the leader's");
        }
        return applyLag > MAX_APPLY_LAG
                ? Optional.of("this manager is catching up: " + applyLag + " committed entries are not applied yet")
                : Optional.empty();
    }
}
