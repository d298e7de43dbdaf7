package dev.mure.manager.planning.quota;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.Wakeups;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Records the default quota in a cluster that has none, as soon as a manager has registered its heap. That covers a new
 * cluster, an upgraded one, and one restored from an older release's backup.
 */
public final class QuotaPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Optional<Cluster> cluster = state.cluster();
        if (changed.nodes().isEmpty() || cluster.isEmpty() || cluster.get().getStateQuotaBytes() > 0) {
            return Plan.EMPTY;
        }
        OptionalLong heap = state.nodes().stream().mapToLong(node -> node.getManager().getMaxHeapBytes())
                .filter(bytes -> bytes > 0).min();
        if (heap.isEmpty()) {
            return Plan.EMPTY;
        }
        Cluster.Builder recorded =
                cluster.get().toBuilder()
                        .setStateQuotaBytes(StateQuota.defaultFor(heap.getAsLong(), state.sizeBytes()));
        return new Plan(List.of(Mutation.newBuilder().setPutCluster(recorded).build()), Wakeups.NONE);
    }
}
