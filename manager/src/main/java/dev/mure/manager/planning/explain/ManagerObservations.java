package dev.mure.manager.planning.explain;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * What a manager sees of the others, which is in no state.
 *
 * @param quorumLost names who does not answer; empty while enough do for a leader
 * @param leaderlessSince empty while it knows a leader
 * @param silentSince those that don't answer, by node id
 * @param rootDates from when to when the cluster's root certificate is good; empty if that is so by this manager's clock
 */
public record ManagerObservations(Optional<String> quorumLost, Optional<Instant> leaderlessSince,
        Map<String, Instant> silentSince, Optional<String> rootDates) {

    /** All answer, and one leads. */
    public static final ManagerObservations ALL = new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(),
            Optional.empty());

    public ManagerObservations {
        silentSince = Map.copyOf(silentSince);
    }
}
