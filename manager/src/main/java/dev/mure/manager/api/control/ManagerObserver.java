package dev.mure.manager.api.control;

import dev.mure.manager.api.enrolment.RootViews;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** Looks at what explanations need and no state has. */
public final class ManagerObserver {

    private ManagerObserver() {}

    /** As this manager sees them now. */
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
