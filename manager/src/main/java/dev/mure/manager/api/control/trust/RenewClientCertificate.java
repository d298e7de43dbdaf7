package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.NextState;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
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
    public DecisionResult<IssueClientCertificate.Granted> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ClusterAuthority authority = ClusterAuthority.of(pending);
        List<ClientCertificate> all = authority.cluster().getClientCertificatesList();
        ClientCertificate known = all.stream()
                .filter(one -> one.getKeyDigest().equals(keyDigest) && mayAskFor(one))
                .findFirst()
                .orElseThrow(() -> refusal(RejectedException.Kind.NOT_FOUND, "is not known to this cluster, or is another's"));
        Duration rest = Duration.between(now, Instant.ofEpochMilli(Timestamps.toMillis(known.getNotAfter())));
        require(!known.getRevoked(), "was revoked");
        require(!known.getOutgoing(), "ends with the root that is being replaced");
        require(known.hasRenewableFor(), "is not renewable");
        require(rest.isPositive(), "has expired");
        OperatorIdentity holder = new OperatorIdentity(known.getName(), IssueClientCertificate.role(known.getRole()),
                authority.clusterId());
        Duration valid = Duration.ofMillis(Durations.toMillis(known.getRenewableFor()));
        // Write nothing until a third of the validity has passed, so that a retry is harmless and read-only operators
        // cannot fill the log.
        if (rest.compareTo(valid.minus(valid.dividedBy(3))) > 0) {
            return DecisionResult.unchanged(new IssueClientCertificate.Granted(holder, rest, authority, pending.index()));
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder()
                .setPutCluster(authority.cluster().toBuilder().setClientCertificates(all.indexOf(known),
                        IssueClientCertificate.dated(known.toBuilder(), valid, now, nowMillis)))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                new IssueClientCertificate.Granted(holder, valid, authority, NextState.index(pending, mutations)));
    }

    private boolean mayAskFor(ClientCertificate known) {
        return caller.kind() != Caller.Kind.READER || (known.getName().equals(caller.operator())
                && known.getRole() == OperatorRole.OPERATOR_ROLE_READ_ONLY);
    }

    private void require(boolean condition, String otherwise) throws RejectedException {
        if (!condition) {
            throw refusal(RejectedException.Kind.FAILED_PRECONDITION, otherwise);
        }
    }

    private RejectedException refusal(RejectedException.Kind kind, String why) {
        return new RejectedException(kind, "client certificate " + ClientCertificates.id(keyDigest) + " " + why
                + ": have another made with 'mure swarm client-certificate --renewable NAME'");
    }
}
