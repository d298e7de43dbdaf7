package dev.mure.manager.api.control;

import dev.mure.manager.api.enrolment.RootViews;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** Collects the observations that explanations need but that are not in the replicated state. */
public final class ManagerObserver {

    private ManagerObserver() {}

    /** Returns this manager's current observations. */
    public static ManagerObservations of(Quorum quorum, ClusterState state) {
        Map<String, Instant> silent = new HashMap<>();
        for (Node node : state.nodes()) {
            if (node.hasManager()) {
                quorum.silentSince(node.getId()).ifPresent(since -> silent.put(node.getId(), since));
            }
        }
        return new ManagerObservations(quorum.lost(), quorum.leaderlessSince(), silent,
                RootViews.datesOfOneNotGood(state, Instant.now()));
    }
}
