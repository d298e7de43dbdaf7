package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.enrolment.ClusterAuthority;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.access.HostExposure;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.StackValidation;
import dev.mure.trust.OperatorIdentity;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.DeployScope;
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

    static final Duration MIN_VALIDITY = Duration.ofHours(1);
    static final Duration MAX_VALIDITY = Duration.ofDays(400);
    static final int MAX_CERTIFICATES = 1_000;

    private static final Duration DEFAULT_VALIDITY = Duration.ofDays(30);
    private static final int DEFAULT_MAX_REPLICAS = 10;
    /** Tolerated clock skew. */
    private static final Duration CLOCK_SKEW_MARGIN = Duration.ofHours(1);

    /**
     * The certificate to sign. Signing happens after the commit, off the leader's thread.
     *
     * @param validity the validity period
     * @param index the state index from which the certificate is recorded
     */
    record Granted(OperatorIdentity holder, Duration validity, ClusterAuthority authority, long index,
            List<String> warnings) {

        Granted(OperatorIdentity holder, Duration validity, ClusterAuthority authority, long index) {
            this(holder, validity, authority, index, List.of());
        }
    }

    @Override
    public DecisionResult<Granted> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ClusterAuthority authority = ClusterAuthority.of(pending);
        RequestChecks.require(OperatorIdentity.isValidName(request.getName()),
                "name " + SpecValidation.quote(request.getName()) + ": must have " + OperatorIdentity.NAME_RULE);
        OperatorIdentity holder =
                new OperatorIdentity(request.getName(), role(request.getRole()), authority.clusterId());
        Duration validity = requestedValidity();
        Optional<DeployScope> scope = requestedScope();
        List<String> warnings =
                scope.map(limits -> HostExposure.warningsAtIssue(pending, limits.getStack())).orElse(List.of());
        List<ClientCertificate> retained = authority.cluster()
                .getClientCertificatesList()
                .stream()
                .filter(certificate -> certificate.getForgetClockMillis() > nowMillis)
                .toList();
        Optional<ClientCertificate> existing =
                retained.stream().filter(certificate -> certificate.getKeyDigest().equals(keyDigest)).findFirst();
        if (existing.isPresent()) {
            return DecisionResult
                    .unchanged(new Granted(holder, remainingValidity(existing.get()), authority, pending.index(),
                            warnings));
        }
        if (retained.size() >= MAX_CERTIFICATES) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "there are " + MAX_CERTIFICATES
                    + " client certificates already: wait until one expires, and issue fewer");
        }
        ClientCertificate.Builder entry = withExpiry(ClientCertificate.newBuilder(), validity, now, nowMillis)
                .setKeyDigest(keyDigest)
                .setName(request.getName())
                .setRole(request.getRole())
                .setGivenBy(caller.operator());
        scope.ifPresent(entry::setDeployScope);
        if (request.getRenewable()) {
            entry.setRenewableFor(ProtoTime.toProto(validity));
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder()
                .setPutCluster(authority.cluster()
                        .toBuilder()
                        .clearClientCertificates()
                        .addAllClientCertificates(retained)
                        .addClientCertificates(entry))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                new Granted(holder, validity, authority, NextState.index(pending, mutations), warnings));
    }

    /** Sets the record's expiry to {@code validity} from now. */
    static ClientCertificate.Builder withExpiry(ClientCertificate.Builder entry, Duration validity, Instant now,
            long nowMillis) {
        return entry.setNotAfter(Timestamps.fromMillis(now.plus(validity).toEpochMilli()))
                .setForgetClockMillis(nowMillis + validity.plus(CLOCK_SKEW_MARGIN).toMillis());
    }

    /** Handles a retried request: returns the remaining validity of the certificate that was already granted. */
    private Duration remainingValidity(ClientCertificate certificate) throws RejectedException {
        RequestChecks.require(!certificate.getRevoked() && certificate.getName().equals(request.getName())
                && certificate.getRole() == request.getRole()
                && certificate.getDeployScope().equals(requestedScope().orElse(DeployScope.getDefaultInstance()))
                && certificate.hasRenewableFor() == request.getRenewable(),
                "public key: already has a certificate: generate a new key");
        Duration remaining =
                Duration.between(now, ProtoTime.toInstant(certificate.getNotAfter()));
        RequestChecks.require(remaining.isPositive(), "public key: its certificate has expired: generate a new key");
        return remaining;
    }

    static OperatorRole role(dev.mure.v1.OperatorRole role) throws RejectedException {
        return switch (role) {
            case OPERATOR_ROLE_ADMIN -> OperatorRole.ADMIN;
            case OPERATOR_ROLE_READ_ONLY -> OperatorRole.READ_ONLY;
            case OPERATOR_ROLE_DEPLOY -> OperatorRole.DEPLOY;
            case OPERATOR_ROLE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new RejectedException(RejectedException.Kind.INVALID,
                            "role: must be ADMIN, READ_ONLY or DEPLOY");
        };
    }

    private Optional<DeployScope> requestedScope() throws RejectedException {
        if (role(request.getRole()) != OperatorRole.DEPLOY) {
            RequestChecks.require(!request.hasDeployScope(), "deploy_scope: is only for the role DEPLOY");
            return Optional.empty();
        }
        DeployScope scope = request.getDeployScope();
        RequestChecks.require(StackValidation.isValidName(scope.getStack()),
                "stack: " + SpecValidation.quote(scope.getStack()) + " is not the name of a stack");
        RequestChecks.require(scope.getMaxReplicas() >= 0, "max_replicas: must be at most " + Integer.MAX_VALUE);
        return Optional.of(DeployScope.newBuilder().setStack(scope.getStack())
                .setMaxReplicas(scope.getMaxReplicas() == 0 ? DEFAULT_MAX_REPLICAS : scope.getMaxReplicas()).build());
    }

    private Duration requestedValidity() throws RejectedException {
        if (!request.hasValid()) {
            return DEFAULT_VALIDITY;
        }
        RequestChecks.require(Durations.isValid(request.getValid()), "valid: invalid duration");
        Duration validity = ProtoTime.toDuration(request.getValid());
        RequestChecks.require(validity.compareTo(MIN_VALIDITY) >= 0 && validity.compareTo(MAX_VALIDITY) <= 0,
                "valid: must be from " + MIN_VALIDITY.toHours() + "h to " + MAX_VALIDITY.toHours() + "h (400 days)");
        return validity;
    }
}
