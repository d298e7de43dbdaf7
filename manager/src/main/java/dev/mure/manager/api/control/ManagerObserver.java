package dev.mure.manager.api.control;

import dev.mure.manager.api.enrolment.RootViews;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Collects the observations that explanations need but that are not in the replicated state.
 *
 * @param hasLostAddress tests whether this manager's advertised address no longer leads to its host; may block briefly
 */
public record ManagerObserver(Quorum quorum, LeaderFailures failures, Supplier<Boolean> hasLostAddress) {

    /** Returns this manager's current observations. */
    public ManagerObservations observe(ClusterState state) {
        Map<String, Instant> unresponsiveSince = new HashMap<>();
        List<String> ids = state.nodes().stream().filter(Node::hasManager).map(Node::getId).toList();
        for (String id : ids) {
            quorum.unreachableSince(id).ifPresent(since -> unresponsiveSince.put(id, since));
        }
        return new ManagerObservations(quorum.lossReason(), quorum.leaderlessSince(), unresponsiveSince,
                RootViews.validityPeriodIfInvalid(state, Instant.now()),
                unresponsiveSince.keySet().stream().filter(quorum::isStalled).collect(Collectors.toSet()),
                quorum.histories(), failures.current(),
                ids.size() == 1 && hasLostAddress.get() ? Optional.of(ids.getFirst()) : Optional.empty(),
                failures.stateDifference());
    }
}
