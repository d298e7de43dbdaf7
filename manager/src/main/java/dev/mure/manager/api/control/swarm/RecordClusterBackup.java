package dev.mure.manager.api.control.swarm;

import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.RecordClusterBackupResponse;
import java.util.List;
import java.util.Optional;

/** Records the time of a backup. Only the client knows whether the stream that it has received was stored. */
final class RecordClusterBackup implements Decision<RecordClusterBackupResponse> {

    @Override
    public DecisionResult<RecordClusterBackupResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Cluster.Builder cluster = ClusterAuthority.of(pending).cluster().toBuilder();
        cluster.setBackedUpAt(StateTime.wallTime(pending, nowMillis)).clearBackupRefusedAt();
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutCluster(cluster).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                RecordClusterBackupResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
