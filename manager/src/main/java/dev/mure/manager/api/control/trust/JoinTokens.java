package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RotateJoinTokenRequest;
import dev.mure.v1.RotateJoinTokenResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Operator requests for reading and rotating the join tokens.
 *
 * @param selfId this manager's node id
 * @param random a secure source of new secrets
 */
public record JoinTokens(String selfId, RandomGenerator random) {

    GetJoinTokenResponse token(ClusterState state, CertificateRole role) throws RejectedException {
        return GetJoinTokenResponse.newBuilder()
                .setToken(ClusterAuthority.of(state).token(ClusterAuthority.role(role)).text())
                .addAllManagerAddresses(managerAddresses(state))
                .setIndex(state.index())
                .build();
    }

    RotateJoinToken rotate(RotateJoinTokenRequest request) {
        return new RotateJoinToken(request.getRole(), JoinToken.newSecret(random));
    }

    private List<String> managerAddresses(ClusterState state) {
        return state.nodes()
                .stream()
                .filter(Node::hasManager)
                .sorted(Comparator.comparing((Node node) -> !node.getId().equals(selfId)))
                .map(node -> node.getManager().getGrpcAddress())
                .toList();
    }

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
}
