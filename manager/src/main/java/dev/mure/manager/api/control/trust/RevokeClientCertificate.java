package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.common.NextState;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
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
    public DecisionResult<RevokeClientCertificateResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = ClusterAuthority.of(pending).cluster();
        int position = position(cluster.getClientCertificatesList());
        ClientCertificate known = cluster.getClientCertificates(position);
        List<Mutation> mutations = known.getRevoked()
                ? List.of()
                : List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setClientCertificates(position, known.toBuilder().setRevoked(true)))
                        .build());
        return new DecisionResult<>(mutations, Optional.empty(), RevokeClientCertificateResponse.newBuilder()
                .setName(known.getName())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private int position(List<ClientCertificate> known) throws RejectedException {
        RequestChecks.require(!id.isEmpty(), "id: is empty");
        List<Integer> fitting = IntStream.range(0, known.size())
                .filter(at -> ClientCertificates.id(known.get(at).getKeyDigest()).startsWith(id))
                .boxed()
                .toList();
        if (fitting.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND, "client certificate " + SpecValidation.quoted(id)
                    + " not found: 'mure swarm client-certificate --list' shows those that may be good");
        }
        RequestChecks.require(fitting.size() == 1, "client certificate " + SpecValidation.quoted(id)
                + " is ambiguous: " + fitting.size() + " ids begin so");
        return fitting.getFirst();
    }
}
