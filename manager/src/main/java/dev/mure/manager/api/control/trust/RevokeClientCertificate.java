package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.RevokeClientCertificateResponse;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Revokes an operator's client certificate.
 *
 * @param id the certificate's id, or a unique prefix of it
 */
record RevokeClientCertificate(String id) implements Decision<RevokeClientCertificateResponse> {

    @Override
    public DecisionResult<RevokeClientCertificateResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Cluster cluster = ClusterAuthority.of(pending).cluster();
        int index = findIndex(cluster.getClientCertificatesList());
        ClientCertificate issued = cluster.getClientCertificates(index);
        List<Mutation> mutations = issued.getRevoked()
                ? List.of()
                : List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setClientCertificates(index, issued.toBuilder().setRevoked(true)))
                        .build());
        return new DecisionResult<>(mutations, Optional.empty(), RevokeClientCertificateResponse.newBuilder()
                .setName(issued.getName())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private int findIndex(List<ClientCertificate> issued) throws RejectedException {
        RequestChecks.require(!id.isEmpty(), "id: is empty");
        List<Integer> matches = IntStream.range(0, issued.size())
                .filter(i -> DeployCertificates.id(issued.get(i).getKeyDigest()).startsWith(id))
                .boxed()
                .toList();
        if (matches.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "client certificate " + SpecValidation.quote(id)
                            + " not found: 'mure swarm client-certificate --list' lists those that may still be valid");
        }
        RequestChecks.require(matches.size() == 1, "client certificate " + SpecValidation.quote(id)
                + " is ambiguous: " + matches.size() + " ids have that prefix");
        return matches.getFirst();
    }
}
