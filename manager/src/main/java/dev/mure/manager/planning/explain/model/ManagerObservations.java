package dev.mure.manager.planning.explain.model;

import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.v1.ContainedFailure;
import dev.mure.v1.StateDifference;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One manager's local observations of the managers, which are not part of the replicated state.
 *
 * @param quorumLost a message that names the unreachable managers; empty while a quorum is reachable
 * @param leaderlessSince empty while a leader is known
 * @param unreachableSince the time since which each unreachable manager has not responded, by node id
 * @param invalidRootDates the validity period of the cluster's root certificate; empty if the certificate is valid by
 *     this manager's clock
 * @param stalled the node ids of the unreachable managers that do respond, but do not advance
 * @param containedFailures the planners and stacks that the leader skips
 * @param movedSoleManagerId the node id of the only manager, if it cannot connect to its own advertised address
 * @param stateDifference the result of the leader's comparison of the managers' states; the default if they are equal
 */
public record ManagerObservations(Optional<String> quorumLost, Optional<Instant> leaderlessSince,
        Map<String, Instant> unreachableSince, Optional<String> invalidRootDates, Set<String> stalled,
        ManagerHistories histories, List<ContainedFailure> containedFailures, Optional<String> movedSoleManagerId,
        StateDifference stateDifference) {

    /** All managers are reachable, and there is a leader. */
    public static final ManagerObservations HEALTHY =
            new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(),
                    Optional.empty());

    public ManagerObservations {
        unreachableSince = Map.copyOf(unreachableSince);
        stalled = Set.copyOf(stalled);
        containedFailures = List.copyOf(containedFailures);
    }

    /** Creates observations without stalled or diverged managers, and without contained failures. */
    public ManagerObservations(Optional<String> quorumLost, Optional<Instant> leaderlessSince,
            Map<String, Instant> unreachableSince, Optional<String> invalidRootDates) {
        this(quorumLost, leaderlessSince, unreachableSince, invalidRootDates, Set.of(), ManagerHistories.NONE,
                List.of(), Optional.empty(), StateDifference.getDefaultInstance());
    }

}
