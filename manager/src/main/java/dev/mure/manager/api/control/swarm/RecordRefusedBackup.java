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
import dev.mure.v1.RecordRefusedBackupResponse;
import java.util.List;
import java.util.Optional;

/** Records that a client has refused a backup. Nobody may read a cron job's error, so the cluster reports it. */
final class RecordRefusedBackup implements Decision<RecordRefusedBackupResponse> {

    @Override
    public DecisionResult<RecordRefusedBackupResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Cluster.Builder cluster = ClusterAuthority.of(pending).cluster().toBuilder();
        cluster.setBackupRefusedAt(StateTime.wallTime(pending, nowMillis));
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutCluster(cluster).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                RecordRefusedBackupResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
