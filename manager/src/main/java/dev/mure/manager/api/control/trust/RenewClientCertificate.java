package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.OperatorIdentity;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Mutation;
import dev.mure.v1.OperatorRole;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Restarts the validity period of a client certificate. The key stays the same, so a single revocation invalidates
 * every certificate ever issued for that key.
 *
 * @param keyDigest SHA-256 of the public key
 * @param now wall-clock time
 */
record RenewClientCertificate(ByteString keyDigest, Caller caller, Instant now)
        implements
            Decision<IssueClientCertificate.Granted> {

    @Override
    public DecisionResult<IssueClientCertificate.Granted> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        ClusterAuthority authority = ClusterAuthority.of(pending);
        List<ClientCertificate> certificates = authority.cluster().getClientCertificatesList();
        ClientCertificate certificate = certificates.stream()
                .filter(candidate -> candidate.getKeyDigest().equals(keyDigest) && canRenew(candidate))
                .findFirst()
                .orElseThrow(() -> rejection(RejectedException.Kind.NOT_FOUND,
                        "is not known to this cluster, or belongs to another client"));
        Duration remaining =
                Duration.between(now, ProtoTime.toInstant(certificate.getNotAfter()));
        require(!certificate.getRevoked(), "was revoked");
        require(!certificate.getOutgoing(), "expires with the root that is being rotated");
        require(certificate.hasRenewableFor(), "is not renewable");
        require(remaining.isPositive(), "has expired");
        OperatorIdentity holder =
                new OperatorIdentity(certificate.getName(), IssueClientCertificate.role(certificate.getRole()),
                        authority.clusterId());
        Duration validity = ProtoTime.toDuration(certificate.getRenewableFor());
        // Write nothing until a third of the validity has passed, so that a retry is harmless and read-only operators
        // cannot fill the log.
        if (remaining.compareTo(validity.minus(validity.dividedBy(3))) > 0) {
            return DecisionResult
                    .unchanged(new IssueClientCertificate.Granted(holder, remaining, authority, pending.index()));
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder()
                .setPutCluster(authority.cluster().toBuilder().setClientCertificates(certificates.indexOf(certificate),
                        IssueClientCertificate.withExpiry(certificate.toBuilder(), validity, now, nowMillis)))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                new IssueClientCertificate.Granted(holder, validity, authority, NextState.index(pending, mutations)));
    }

    private boolean canRenew(ClientCertificate certificate) {
        if (caller.isDeployer()) {
            return certificate.getKeyDigest().equals(caller.keyDigest());
        }
        return caller.kind() != Caller.Kind.READER || (certificate.getName().equals(caller.operator())
                && certificate.getRole() == OperatorRole.OPERATOR_ROLE_READ_ONLY);
    }

    private void require(boolean condition, String reason) throws RejectedException {
        if (!condition) {
            throw rejection(RejectedException.Kind.FAILED_PRECONDITION, reason);
        }
    }

    private RejectedException rejection(RejectedException.Kind kind, String reason) {
        return new RejectedException(kind, "client certificate " + DeployCertificates.id(keyDigest) + " " + reason
                + ": create another with 'mure swarm client-certificate --renewable NAME'");
    }
}
