package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.NodeRole;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.RotateJoinTokenResponse;
import java.util.List;
import java.util.Optional;

/** Rotates the secret of the join token for one role. */
public record RotateJoinToken(CertificateRole requestedRole,
        String newSecret) implements Decision<RotateJoinTokenResponse> {

    @Override
    public DecisionResult<RotateJoinTokenResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        NodeRole role = ClusterAuthority.role(requestedRole);
        Cluster.Builder cluster = ClusterAuthority.of(pending).cluster().toBuilder();
        switch (role) {
            case WORKER -> cluster.getTrustBuilder().setWorkerSecret(newSecret);
            case MANAGER -> cluster.getTrustBuilder().setManagerSecret(newSecret);
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutCluster(cluster).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                RotateJoinTokenResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
