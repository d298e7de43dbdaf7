package dev.mure.manager.replication.leader;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.LeaderElected;
import dev.mure.v1.Mutation;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the mutations of a new leader's first log entry, which record its id, its start time and a cold start, and
 * raise the cluster to the minimum feature level.
 *
 * @param leadershipId a random number, which identifies this leadership in the history
 * @param cold true if the cluster has had no working leader since this manager started, as after a power cut
 */
public record TermStart(long leadershipId, boolean cold) {

    /** Returns no mutations before the cluster is created. */
    public List<Mutation> mutations(ClusterState state, long nowMillis) {
        if (state.cluster().isEmpty()) {
            return List.of();
        }
        // Not fields of LeaderElected, which older managers would apply without them.
        Cluster.Builder cluster =
                History.withLeadership(state.cluster().get(), leadershipId, state.index() + 1).toBuilder();
        if (cold) {
            cluster.setColdStartClockMillis(nowMillis);
        }
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutCluster(cluster).build());
        if (cluster.getFeatureLevel() < FeatureLevel.MINIMUM) {
            // A mutation of its own, because the first release knows no levels, but stops at an unknown mutation.
            mutations.add(Mutation.newBuilder().setRaiseFeatureLevel(FeatureLevel.MINIMUM).build());
        }
        mutations.add(Mutation.newBuilder().setLeaderElected(LeaderElected.getDefaultInstance()).build());
        return List.copyOf(mutations);
    }
}
