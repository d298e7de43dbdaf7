package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.NextState;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.trust.OperatorIdentity;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.Mutation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Records that a client certificate is issued to an operator, and prunes the records of certificates that have
 * certainly expired.
 *
 * @param keyDigest SHA-256 of the public key
 * @param now wall-clock time
 */
record IssueClientCertificate(IssueClientCertificateRequest request, ByteString keyDigest, Caller caller, Instant now)
        implements
            Decision<IssueClientCertificate.Granted> {

    static final Duration SHORTEST = Duration.ofHours(1);
    static final Duration LONGEST = Duration.ofDays(400);
    static final int MOST_AT_A_TIME = 1_000;

    private static final Duration DEFAULT = Duration.ofDays(30);
    /** Tolerated clock skew. */
    private static final Duration MARGIN = Duration.ofHours(1);

    /**
     * The certificate to sign. Signing happens after the commit, off the leader's thread.
     *
     * @param validity the validity period
     * @param index the state index from which the certificate is recorded
     */
    record Granted(OperatorIdentity holder, Duration valid, ClusterAuthority authority, long index) {}

    @Override
    public DecisionResult<Granted> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ClusterAuthority authority = ClusterAuthority.of(pending);
        RequestChecks.require(OperatorIdentity.isName(request.getName()),
                "name " + SpecValidation.quoted(request.getName()) + ": must have " + OperatorIdentity.NAMES);
        OperatorIdentity holder =
                new OperatorIdentity(request.getName(), role(request.getRole()), authority.clusterId());
        Duration valid = valid();
        List<ClientCertificate> good = authority.cluster()
                .getClientCertificatesList()
                .stream()
                .filter(known -> known.getForgetClockMillis() > nowMillis)
                .toList();
        Optional<ClientCertificate> same =
                good.stream().filter(known -> known.getKeyDigest().equals(keyDigest)).findFirst();
        if (same.isPresent()) {
            return DecisionResult.unchanged(new Granted(holder, repeated(same.get()), authority, pending.index()));
        }
        if (good.size() >= MOST_AT_A_TIME) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "there are " + MOST_AT_A_TIME
                    + " client certificates already: wait until one expires, and give out fewer");
        }
        ClientCertificate.Builder noted = dated(ClientCertificate.newBuilder(), valid, now, nowMillis)
                .setKeyDigest(keyDigest)
                .setName(request.getName())
                .setRole(request.getRole())
                .setGivenBy(caller.operator());
        if (request.getRenewable()) {
            noted.setRenewableFor(Durations.fromMillis(valid.toMillis()));
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder()
                .setPutCluster(authority.cluster()
                        .toBuilder()
                        .clearClientCertificates()
                        .addAllClientCertificates(good)
                        .addClientCertificates(noted))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                new Granted(holder, valid, authority, NextState.index(pending, mutations)));
    }

    /** Sets the record's expiry to {@code validity} from now. */
    static ClientCertificate.Builder dated(ClientCertificate.Builder noted, Duration valid, Instant now,
            long nowMillis) {
        return noted.setNotAfter(Timestamps.fromMillis(now.plus(valid).toEpochMilli()))
                .setForgetClockMillis(nowMillis + valid.plus(MARGIN).toMillis());
    }

    /** Handles a retried request: returns the remaining validity of the certificate that was already granted. */
    private Duration repeated(ClientCertificate known) throws RejectedException {
        RequestChecks.require(!known.getRevoked() && known.getName().equals(request.getName())
                && known.getRole() == request.getRole() && known.hasRenewableFor() == request.getRenewable(),
                "public key: there is a certificate for it already: make a new key");
        Duration rest = Duration.between(now, Instant.ofEpochMilli(Timestamps.toMillis(known.getNotAfter())));
        RequestChecks.require(rest.isPositive(), "public key: its certificate has expired: make a new key");
        return rest;
    }

    static OperatorRole role(dev.mure.v1.OperatorRole role) throws RejectedException {
        return switch (role) {
            case OPERATOR_ROLE_ADMIN -> OperatorRole.ADMIN;
            case OPERATOR_ROLE_READ_ONLY -> OperatorRole.READ_ONLY;
            case OPERATOR_ROLE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new RejectedException(RejectedException.Kind.INVALID, "role: must be ADMIN or READ_ONLY");
        };
    }

    private Duration valid() throws RejectedException {
        if (!request.hasValid()) {
            return DEFAULT;
        }
        RequestChecks.require(Durations.isValid(request.getValid()), "valid: is no duration");
        Duration valid = Duration.ofSeconds(request.getValid().getSeconds(), request.getValid().getNanos());
        RequestChecks.require(valid.compareTo(SHORTEST) >= 0 && valid.compareTo(LONGEST) <= 0,
                "valid: must be from " + SHORTEST.toHours() + "h to " + LONGEST.toHours() + "h (400 days)");
        return valid;
    }
}
