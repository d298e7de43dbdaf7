package dev.mure.manager.api.control.swarm;

import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetTaskHistoryLimitResponse;
import java.util.List;
import java.util.Optional;

/** Sets the number of tasks that are retained per slot. */
public record SetTaskHistoryLimit(int limit) implements Decision<SetTaskHistoryLimitResponse> {

    /** Limited because every manager holds all tasks in memory, and a crashing service adds tasks indefinitely. */
    private static final int MAX_LIMIT = 1_000;

    @Override
    public DecisionResult<SetTaskHistoryLimitResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        RequestChecks.require(limit >= 0 && limit <= MAX_LIMIT, "task history limit: must be from 0 to " + MAX_LIMIT);
        Cluster cluster = ClusterAuthority.of(pending).cluster();
        List<Mutation> mutations = cluster.getTaskHistoryLimit() == limit
                ? List.of()
                : List.of(Mutation.newBuilder().setPutCluster(cluster.toBuilder().setTaskHistoryLimit(limit)).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                SetTaskHistoryLimitResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
